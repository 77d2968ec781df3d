# What a user of EFS writes, but for the endpoints. terraform_test.py gives the variables.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" { type = string }
variable "revision" { type = number }

provider "aws" {
  skip_metadata_api_check     = true
  skip_region_validation      = true
  skip_credentials_validation = false
  endpoints {
    efs = var.endpoint
    kms = var.endpoint
    ec2 = var.endpoint
    sts = var.endpoint

    backup = var.endpoint
  }
}

data "aws_vpc" "this" {
  default = true
}

data "aws_subnets" "all" {
  filter {
    name   = "vpc-id"
    values = [data.aws_vpc.this.id]
  }
}

resource "aws_security_group" "nfs" {
  name        = "nfs"
  description = "who may mount"
  vpc_id      = data.aws_vpc.this.id
  ingress {
    protocol    = "tcp"
    from_port   = 2049
    to_port     = 2049
    cidr_blocks = ["127.0.0.0/8"]
  }
  ingress {
    description     = "web servers ${var.revision}"
    protocol        = "tcp"
    from_port       = 2049
    to_port         = 2049
    security_groups = [aws_security_group.web.id]
  }
}

resource "aws_security_group" "web" {
  name = "web"
}

resource "aws_vpc_security_group_ingress_rule" "peers" {
  security_group_id            = aws_security_group.web.id
  referenced_security_group_id = aws_security_group.web.id
  ip_protocol                  = "tcp"
  from_port                    = 8000
  to_port                      = 8000 + var.revision
  tags                         = { Revision = var.revision }
}

resource "aws_security_group_rule" "out" {
  type              = "egress"
  description       = "everywhere ${var.revision}"
  security_group_id = aws_security_group.web.id
  protocol          = "-1"
  from_port         = 0
  to_port           = 0
  cidr_blocks       = ["0.0.0.0/0"]
}

# The provider omits a false value from the request, and replaces a file system that reports true.
resource "aws_efs_file_system" "plain" {
  encrypted = false
}

resource "aws_efs_access_point" "defaults" {
  file_system_id = aws_efs_file_system.plain.id
}

resource "aws_kms_key" "web" {
  description             = "files of the web servers"
  deletion_window_in_days = 7
  enable_key_rotation     = true
  tags                    = { Name = "web" }
}

resource "aws_kms_alias" "web" {
  name          = "alias/web"
  target_key_id = aws_kms_key.web.key_id
}

resource "aws_efs_file_system" "web" {
  creation_token = "terraform"
  encrypted      = true
  kms_key_id     = aws_kms_key.web.arn
  tags           = { Name = "web" }

  throughput_mode = "elastic"
  lifecycle_policy { transition_to_archive = "AFTER_90_DAYS" }
  lifecycle_policy { transition_to_ia = "AFTER_30_DAYS" }
  lifecycle_policy { transition_to_primary_storage_class = "AFTER_1_ACCESS" }
}

resource "aws_efs_mount_target" "web" {
  count           = 3
  file_system_id  = aws_efs_file_system.web.id
  subnet_id       = sort(data.aws_subnets.all.ids)[count.index]
  security_groups = [aws_security_group.nfs.id]
}

resource "aws_efs_access_point" "app" {
  file_system_id = aws_efs_file_system.web.id
  posix_user {
    uid = 1000
    gid = 1000
  }
  root_directory {
    path = "/app"
    creation_info {
      owner_uid   = 1000
      owner_gid   = 1000
      permissions = "0750"
    }
  }
}

resource "aws_efs_backup_policy" "web" {
  file_system_id = aws_efs_file_system.web.id
  backup_policy { status = "ENABLED" }
}

resource "aws_backup_vault" "web" {
  name          = "web"
  kms_key_arn   = aws_kms_key.web.arn
  force_destroy = true
  tags          = { "Revision${var.revision}" = "yes" }
}

resource "aws_backup_plan" "web" {
  name = "web"
  rule {
    rule_name         = "defaults"
    target_vault_name = aws_backup_vault.web.name
  }
  rule {
    rule_name                    = "monthly"
    target_vault_name            = aws_backup_vault.web.name
    schedule                     = "cron(0 ${var.revision} L * ? *)"
    schedule_expression_timezone = "Europe/Berlin"
    recovery_point_tags          = { Kind = "monthly" }
    lifecycle {
      cold_storage_after = 30
      delete_after       = 365
    }
  }
}

# Its condition matches nothing, so that no backup runs during the test.
resource "aws_backup_selection" "web" {
  name         = "web"
  plan_id      = aws_backup_plan.web.id
  iam_role_arn = "arn:aws:iam::000000000000:role/backup"
  resources    = [aws_efs_file_system.web.arn]
  selection_tag {
    type  = "STRINGEQUALS"
    key   = "Backup"
    value = "yes"
  }
  condition {
    string_like {
      key   = "aws:ResourceTag/Stage"
      value = "prod*"
    }
  }
}

resource "aws_efs_file_system_policy" "web" {
  file_system_id = aws_efs_file_system.web.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { AWS = "*" }
      Action    = ["elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite"]
      Resource  = aws_efs_file_system.web.arn
    }]
  })
}

resource "aws_efs_file_system" "replica" {
  encrypted = true
  protection { replication_overwrite = "DISABLED" }
  lifecycle { ignore_changes = [protection] }
}

resource "aws_efs_replication_configuration" "web" {
  source_file_system_id = aws_efs_file_system.web.id
  destination {
    region         = "us-east-1"
    file_system_id = aws_efs_file_system.replica.id
  }
}

output "addresses" { value = aws_efs_mount_target.web[*].ip_address }
