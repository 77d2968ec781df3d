# What a user of EFS writes, but for the endpoints. terraform_test.py gives the variables.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" { type = string }

provider "aws" {
  skip_metadata_api_check     = true
  skip_region_validation      = true
  skip_credentials_validation = false
  endpoints {
    efs = var.endpoint
    kms = var.endpoint
    ec2 = var.endpoint
    sts = var.endpoint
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
}

resource "aws_kms_key" "web" {
  description             = "files of the web servers"
  deletion_window_in_days = 7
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
  backup_policy { status = "DISABLED" }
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

output "addresses" { value = aws_efs_mount_target.web[*].ip_address }
