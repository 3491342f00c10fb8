"""Writes a record, or lists the ACLs, with librdkafka and an OAuth token. See groupacls_test.go."""

import sys

from confluent_kafka import Producer, admin

action, address, token_url, user, secret = sys.argv[1:]
config = {
    "bootstrap.servers": address,
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanisms": "OAUTHBEARER",
    "sasl.oauthbearer.method": "oidc",
    "sasl.oauthbearer.token.endpoint.url": token_url,
    "sasl.oauthbearer.client.id": user,
    "sasl.oauthbearer.client.secret": secret,
}

if action == "produce":
    producer = Producer(config)
    producer.produce("t", b"hello", on_delivery=lambda error, _: print(error.name() if error else "written"))
    producer.flush(50)
else:
    client = admin.AdminClient(config)
    everything = admin.AclBindingFilter(
        admin.ResourceType.ANY,
        None,
        admin.ResourcePatternType.ANY,
        None,
        None,
        admin.AclOperation.ANY,
        admin.AclPermissionType.ANY,
    )
    for acl in client.describe_acls(everything).result(50):
        print(acl.principal, acl.name)
