"""Logs in with the ticket in KRB5CCNAME.

usage: kerberos_clients.py kafka ADDRESS TOPIC     writes a record, and prints its offset
       kerberos_clients.py zookeeper ADDRESS PATH  creates a znode for its user alone, and prints the ACL
       kerberos_clients.py token SERVICE           prints a token for HTTP
"""
import sys

mode, *arguments = sys.argv[1:]
if mode == "kafka":
    from kafka import KafkaProducer

    producer = KafkaProducer(bootstrap_servers=arguments[0], security_protocol="SASL_PLAINTEXT", sasl_mechanism="GSSAPI")
    print(producer.send(arguments[1], b"python").get(60).offset)
elif mode == "zookeeper":
    from kazoo.client import KazooClient
    from kazoo.security import make_acl

    client = KazooClient(hosts=arguments[0], sasl_options={"mechanism": "GSSAPI", "service": "zookeeper"})
    client.start(60)
    client.create(arguments[1], acl=[make_acl("auth", "", all=True)])
    for entry in client.get_acls(arguments[1])[0]:
        print(f"{entry.id.scheme}:{entry.id.id}")
    client.stop()
else:
    import kerberos

    _, context = kerberos.authGSSClientInit(f"{arguments[0]}@127.0.0.1")
    kerberos.authGSSClientStep(context, "")
    print(kerberos.authGSSClientResponse(context))
