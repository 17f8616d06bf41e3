import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Takes the arguments ENDPOINT PROTOCOL CA TOPIC PARTITIONS PRODUCERS READERS. For each line "RATE COUNT" of its input, it sends these
 * records and prints "latency P50 P99" in milliseconds.
 */
public final class Steady {
    private record Run(long[] nanos, AtomicInteger next, CountDownLatch missing) {}

    private static volatile Run run;

    public static void main(String[] args) throws Exception {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", args[0], "security.protocol", args[1], "ssl.truststore.type", "PEM", "ssl.truststore.location", args[2]);
        String topic = args[3];
        int partitions = Integer.parseInt(args[4]);
        int readers = Integer.parseInt(args[6]);
        List<KafkaProducer<byte[], byte[]>> producers = Stream
            .generate(() -> new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer()))
            .limit(Integer.parseInt(args[5]))
            .toList();
        for (int i = 0; i < readers; i++) {
            startReader(settings, topic);
        }
        var random = new Random(1);
        for (var input = new Scanner(System.in); input.hasNextInt(); ) {
            int rate = input.nextInt();
            int count = input.nextInt();
            run = new Run(new long[count * readers], new AtomicInteger(), new CountDownLatch(count * readers));
            long started = System.nanoTime();
            for (int sent = 0; sent < count; sent++) {
                long due = started + sent * 1_000L / rate * 1_000_000;
                LockSupport.parkNanos(due - System.nanoTime());
                byte[] value = ByteBuffer.allocate(1024).putLong(due).array();
                producers.get(sent % producers.size()).send(new ProducerRecord<>(topic, random.nextInt(partitions), new byte[4], value));
            }
            if (!run.missing.await(2, TimeUnit.MINUTES)) {
                throw new TimeoutException("The readers still lack " + run.missing.getCount() + " records.");
            }
            long[] nanos = run.nanos;
            Arrays.sort(nanos);
            System.out.println("latency " + nanos[nanos.length / 2] / 1e6 + " " + nanos[(int) (nanos.length * 0.99)] / 1e6);
        }
    }

    private static void startReader(Map<String, Object> settings, String topic) {
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList());
        consumer.assignment().forEach(consumer::position);
        var thread = new Thread(() -> {
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    run.nanos[run.next.getAndIncrement()] = System.nanoTime() - ByteBuffer.wrap(record.value()).getLong();
                    run.missing.countDown();
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
