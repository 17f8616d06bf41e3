package witness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static witness.Clients.POLL;
import static witness.Clients.print;
import static witness.Clients.until;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The scenarios of the consumer. */
final class Consuming {
    private static final int PARTITIONS = 4;

    private Consuming() {
    }

    /** Prints each record of partition 0: offset, value, key, timestamp and headers. */
    static void dump(Clients clients, String isolation) throws Exception {
        var partition = clients.partition(0);
        try (var unstable = clients.consumer(); var consumer = clients.consumer("isolation.level=" + isolation)) {
            // A commit returns before its markers are written, so the last stable offset can be too early an end.
            long end = unstable.endOffsets(List.of(partition)).get(partition);
            consumer.assign(List.of(partition));
            until("the consumer is at offset " + end, () -> {
                consumer.poll(POLL).forEach(it -> print(it.offset(), it.value(), it.key(), it.timestamp(), headers(it)));
                return consumer.position(partition) >= end;
            });
        }
    }

    /** Joins the group, prints the offsets of the next four records, commits and leaves. */
    static void takeFour(Clients clients, String protocol) throws Exception {
        try (var member = member(clients, protocol, "max.poll.records=1")) {
            List<Long> offsets = new ArrayList<>();
            until("four records arrived", () -> {
                member.poll(POLL).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= 4;
            });
            member.commitSync();
            print(offsets.toArray());
        }
    }

    /** A second member joins and leaves. In each phase, every partition gets a record. Prints phase, member, partition and offset. */
    static void rebalance(Clients clients, String protocol) throws Exception {
        try (var first = new Member("first", clients, protocol)) {
            phase(clients, "alone", first);
            try (var second = new Member("second", clients, protocol)) {
                phase(clients, "together", first, second);
            }
            phase(clients, "left", first);
        }
    }

    private static void phase(Clients clients, String phase, Member... members) throws Exception {
        List<String> seen = new ArrayList<>();
        Runnable poll = () -> Stream.of(members).forEach(member -> member.poll(phase, seen));
        until("the partitions are spread evenly: " + phase, () -> {
            poll.run();
            return Stream.of(members).allMatch(member -> member.consumer.assignment().size() == PARTITIONS / members.length);
        });
        try (var producer = clients.producer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(clients.topic(), partition, null, phase)).get();
            }
        }
        until("every partition delivered: " + phase, () -> {
            poll.run();
            return seen.size() >= PARTITIONS;
        });
        Stream.of(members).forEach(member -> member.consumer.commitSync());
        seen.forEach(Clients::print);
    }

    private static KafkaConsumer<String, String> member(Clients clients, String protocol, String setting) {
        var member = clients.consumer("group.id=" + clients.topic(), "group.protocol=" + protocol, setting);
        member.subscribe(List.of(clients.topic()));
        return member;
    }

    private static String headers(ConsumerRecord<String, String> record) {
        return Stream.of(record.headers().toArray())
            .map(header -> header.key() + "=" + (header.value() == null ? null : new String(header.value(), UTF_8)))
            .collect(Collectors.joining(",", "[", "]"));
    }

    private record Member(String name, KafkaConsumer<String, String> consumer) implements AutoCloseable {
        Member(String name, Clients clients, String protocol) {
            this(name, member(clients, protocol, "client.id=" + name));
        }

        void poll(String phase, List<String> seen) {
            consumer.poll(POLL).forEach(record -> seen.add(phase + " " + name + " " + record.partition() + " " + record.offset()));
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
