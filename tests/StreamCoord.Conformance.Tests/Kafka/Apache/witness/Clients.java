package witness;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates the clients of one scenario. Its group and its transactional id have the name of its topic. Settings are name=value. */
record Clients(String servers, String topic) {
    static final Duration POLL = Duration.ofMillis(100);

    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** Repeats a step, which must block for a moment, until it returns true. */
    static void until(String what, Callable<Boolean> step) throws Exception {
        long start = System.nanoTime();
        while (!step.call()) {
            if (System.nanoTime() - start > LIMIT.toNanos()) {
                throw new TimeoutException("After " + LIMIT + ", this is still false: " + what);
            }
        }
    }

    static void print(Object... words) {
        System.out.println(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
    }

    TopicPartition partition(int index) {
        return new TopicPartition(topic, index);
    }

    Admin admin() {
        return Admin.create(config(new String[0]));
    }

    KafkaProducer<String, String> producer(String... settings) {
        return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
    }

    KafkaProducer<String, String> transactionalProducer() {
        var producer = producer("transactional.id=" + topic);
        producer.initTransactions();
        return producer;
    }

    KafkaConsumer<String, String> consumer(String... settings) {
        var config = config(settings, "enable.auto.commit=false", "auto.offset.reset=earliest");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    KafkaShareConsumer<String, String> worker(String... settings) {
        var worker = new KafkaShareConsumer<>(config(settings, "group.id=" + topic), new StringDeserializer(), new StringDeserializer());
        worker.subscribe(List.of(topic));
        return worker;
    }

    private Map<String, Object> config(String[] settings, String... defaults) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", servers));
        Stream.concat(Stream.of(defaults), Stream.of(settings)).map(text -> text.split("=", 2)).forEach(it -> config.put(it[0], it[1]));
        return config;
    }
}
