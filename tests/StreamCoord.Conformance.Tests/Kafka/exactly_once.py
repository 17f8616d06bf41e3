"""Exactly-once consume-transform-produce with the unmodified Confluent client.

exactly_once.py work ENDPOINT SOURCE TARGET ID     runs until killed; exits with code 3 for a restart if a transaction fails
exactly_once.py drain ENDPOINT TOPIC               prints all committed values of partition 0
exactly_once.py zombie ENDPOINT TOPIC ID           runs two producers with one transactional id; prints the older one's result
"""
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition, OFFSET_BEGINNING

TIMEOUT_S = 60
BATCH = 20


def retry(call):
    """The client leaves it to the app to repeat a transactional call that has lost its connection."""
    while True:
        try:
            return call()
        except KafkaException as failure:
            if not failure.args[0].retriable():
                raise


def work(endpoint, source, target, name):
    # With the default 10 s reconnect backoff, the 6 s session would expire before the client reconnects.
    both = {'bootstrap.servers': endpoint, 'reconnect.backoff.max.ms': 1000, 'log_level': 0}
    # The transaction must outlast the silo's restart on a busy machine. A killed worker's is aborted by its successor.
    producer = Producer({**both, 'transactional.id': name, 'transaction.timeout.ms': 180000})
    consumer = Consumer({**both, 'group.id': name, 'auto.offset.reset': 'earliest', 'enable.auto.commit': False,
                         'isolation.level': 'read_committed', 'session.timeout.ms': 6000})
    producer.init_transactions(TIMEOUT_S)
    consumer.subscribe([source])
    while True:
        messages = [message for message in consumer.consume(BATCH, 1.0) if not message.error()]
        if not messages:
            continue
        producer.begin_transaction()
        for message in messages:
            producer.produce(target, message.value().upper())
        positions = consumer.position(consumer.assignment())
        retry(lambda: producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), TIMEOUT_S))
        retry(lambda: producer.commit_transaction(TIMEOUT_S))
        print(len(messages), flush=True)


def drain(endpoint, topic):
    consumer = Consumer({'bootstrap.servers': endpoint, 'group.id': 'unused', 'enable.auto.commit': False, 'isolation.level': 'read_committed', 'enable.partition.eof': True})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while True:
        message = consumer.poll(TIMEOUT_S)
        if message is None or message.error():
            break
        print(message.value().decode())
    consumer.close()


def zombie(endpoint, topic, name):
    def start():
        producer = Producer({'bootstrap.servers': endpoint, 'transactional.id': name})
        producer.init_transactions(TIMEOUT_S)
        return producer

    older = start()
    older.begin_transaction()
    older.produce(topic, b'of the zombie')
    older.flush(TIMEOUT_S)
    newer = start()
    try:
        older.commit_transaction(TIMEOUT_S)
        print('committed')
    except KafkaException as failure:
        print('%s, fatal: %s' % (failure.args[0].name(), failure.args[0].fatal()))
    newer.begin_transaction()
    newer.produce(topic, b'aborted')
    newer.flush(TIMEOUT_S)
    newer.abort_transaction(TIMEOUT_S)
    newer.begin_transaction()
    newer.produce(topic, b'of the successor')
    newer.commit_transaction(TIMEOUT_S)


try:
    {'work': work, 'drain': drain, 'zombie': zombie}[sys.argv[1]](*sys.argv[2:])
except KafkaException as failed:
    print(failed, file=sys.stderr)
    sys.exit(3)
