package witness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static witness.Clients.print;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;

/** The scenarios of the producer. All write to partition 0. */
final class Producing {
    private static final int RECORDS_PER_CODEC = 100;

    private Producing() {
    }

    /** Prints, for each codec: the offsets acknowledged, whether batches shrank, and the last sequence that the server knows. */
    static void compressions(Clients clients) throws Exception {
        long firstTimestampMs = System.currentTimeMillis() - 3_600_000;
        print(firstTimestampMs);
        int number = 0;
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            try (var producer = clients.producer("enable.idempotence=true", "compression.type=" + codec, "linger.ms=1000")) {
                List<Future<RecordMetadata>> sent = new ArrayList<>();
                for (int i = 0; i < RECORDS_PER_CODEC; i++, number++) {
                    String value = i == 50 ? null : codec.repeat(100);
                    var record = new ProducerRecord<>(clients.topic(), 0, firstTimestampMs + number, "key-" + number, value);
                    record.headers().add("codec", codec.getBytes(UTF_8)).add("codec", "again".getBytes(UTF_8)).add("absent", null);
                    sent.add(producer.send(record));
                }
                producer.flush();
                for (var result : sent) {
                    result.get();
                }
                String size = compressionRate(producer) < 0.5 ? "compressed" : "plain";
                print(codec, sent.get(0).get().offset(), sent.get(sent.size() - 1).get().offset(), size);
            }
        }
        try (var admin = clients.admin()) {
            var state = admin.describeProducers(List.of(clients.partition(0))).partitionResult(clients.partition(0)).get();
            print("sequences", state.activeProducers().stream().map(producer -> producer.lastSequence()).toList());
        }
    }

    /** Commits two records, aborts two, and commits one. */
    static void transactions(Clients clients) throws Exception {
        try (var producer = clients.transactionalProducer()) {
            begin(clients, producer, "first", "second");
            producer.commitTransaction();
            begin(clients, producer, "aborted", "aborted");
            producer.abortTransaction();
            begin(clients, producer, "third");
            producer.commitTransaction();
        }
    }

    /** Starts a second producer during the transaction of the first, and prints why the first cannot commit. */
    static void fencing(Clients clients) throws Exception {
        try (var older = clients.transactionalProducer()) {
            begin(clients, older, "older");
            try (var newer = clients.transactionalProducer()) {
                try {
                    older.commitTransaction();
                    print("committed");
                } catch (KafkaException refusal) {
                    print(refusal.getClass().getSimpleName());
                }
                begin(clients, newer, "newer");
                newer.commitTransaction();
            }
        }
    }

    /** Prints the group's offset after a transaction that commits 3, and after one that aborts 7. */
    static void offsetsInTransactions(Clients clients) throws Exception {
        var partition = clients.partition(0);
        try (var producer = clients.transactionalProducer(); var member = clients.consumer("group.id=" + clients.topic())) {
            member.subscribe(List.of(clients.topic()));
            Clients.until("the member has records", () -> !member.poll(Clients.POLL).isEmpty());
            for (int offset : new int[] {3, 7}) {
                begin(clients, producer, "result");
                producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(offset)), member.groupMetadata());
                if (offset == 3) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
                print(member.committed(member.assignment()).get(partition).offset());
            }
        }
    }

    /**
     * Sends 200 batches of one record without waiting. The first and every tenth after it have a stale condition. Prints each value with
     * its offset, or with the reason for its refusal.
     */
    static void staleConditions(Clients clients) throws Exception {
        try (var producer = clients.producer("batch.size=0")) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                // A second small record would fit into the first one's buffer.
                var record = new ProducerRecord<>(clients.topic(), 0, "key-".repeat(100) + i, "" + i);
                if (i % 10 == 0) {
                    record.headers().add("streamcoord.if", "key-offset=999999".getBytes(UTF_8));
                }
                sent.add(producer.send(record));
            }
            for (int i = 0; i < sent.size(); i++) {
                try {
                    print(sent.get(i).get().offset(), i);
                } catch (ExecutionException refusal) {
                    print(refusal.getCause().getClass().getSimpleName(), i);
                }
            }
        }
    }

    /** Prints the record's offset, or why it was refused. */
    static void send(Clients clients, String value) throws Exception {
        try (var producer = clients.producer()) {
            print(producer.send(new ProducerRecord<>(clients.topic(), 0, null, value)).get().offset());
        } catch (ExecutionException refusal) {
            print(refusal.getCause().getClass().getSimpleName(), refusal.getCause().getMessage());
        }
    }

    private static void begin(Clients clients, KafkaProducer<String, String> producer, String... values) throws Exception {
        producer.beginTransaction();
        for (String value : values) {
            producer.send(new ProducerRecord<>(clients.topic(), 0, null, value)).get();
        }
    }

    private static double compressionRate(KafkaProducer<String, String> producer) {
        var rate = producer.metrics().values().stream().filter(metric -> metric.metricName().name().equals("compression-rate-avg"));
        return (double) rate.findFirst().orElseThrow().metricValue();
    }
}
