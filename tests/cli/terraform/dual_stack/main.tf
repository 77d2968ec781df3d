# Mount targets with IPv6, as a user of EFS writes them. dual_stack_test.py gives the endpoint.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" { type = string }

provider "aws" {
  skip_metadata_api_check = true
  skip_region_validation  = true
  endpoints {
    efs = var.endpoint
    ec2 = var.endpoint
    sts = var.endpoint
  }
}

locals {
  types = { az-a = "DUAL_STACK", az-b = "DUAL_STACK", az-c = "IPV6_ONLY" }
}

data "aws_vpc" "this" {
  default = true
}

data "aws_subnet" "of" {
  for_each          = local.types
  availability_zone = each.key
}

resource "aws_security_group" "nfs" {
  name = "nfs"
  ingress {
    protocol         = "tcp"
    from_port        = 2049
    to_port          = 2049
    cidr_blocks      = [data.aws_vpc.this.cidr_block]
    ipv6_cidr_blocks = [data.aws_vpc.this.ipv6_cidr_block]
  }
}

resource "aws_efs_file_system" "this" {}

resource "aws_efs_mount_target" "in" {
  for_each        = local.types
  file_system_id  = aws_efs_file_system.this.id
  subnet_id       = data.aws_subnet.of[each.key].id
  security_groups = [aws_security_group.nfs.id]
  ip_address_type = each.value
  ipv6_address    = each.key == "az-a" ? cidrhost(data.aws_subnet.of[each.key].tags["openefs:mount-target-ipv6-range"], 100) : null
}

output "targets" {
  value = aws_efs_mount_target.in
}
