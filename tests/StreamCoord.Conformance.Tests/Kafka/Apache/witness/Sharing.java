package witness;

import static witness.Clients.POLL;
import static witness.Clients.print;
import static witness.Clients.until;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;

/** The scenarios of the share consumer. Each prints its deliveries, and ends when the server says that all jobs are finished. */
final class Sharing {
    private static final String EXPLICIT = "share.acknowledgement.mode=explicit";

    private Sharing() {
    }

    /** Accepts one job, rejects one, and releases one twice before it accepts it. Prints value and delivery count. */
    static void acknowledge(Clients clients) throws Exception {
        work(clients, List.of("accept", "release", "reject"), job -> switch (job.value()) {
            case "reject" -> AcknowledgeType.REJECT;
            case "release" -> job.deliveryCount().orElseThrow() < 3 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
            default -> AcknowledgeType.ACCEPT;
        });
    }

    /** Releases a job whenever it arrives. Prints value and delivery count. */
    static void deliveryLimit(Clients clients) throws Exception {
        work(clients, List.of("poison"), job -> AcknowledgeType.RELEASE);
    }

    /** Two members take 200 jobs from one partition. Prints member, value and delivery count. */
    static void twoWorkers(Clients clients) throws Exception {
        List<String> jobs = new ArrayList<>();
        while (jobs.size() < 200) {
            jobs.add(String.valueOf(jobs.size()));
        }
        enqueue(clients, jobs);
        String[] settings = {"share.acquire.mode=record_limit", "max.poll.records=10"};
        try (var first = clients.worker(settings); var second = clients.worker(settings)) {
            Set<String> seen = new HashSet<>();
            // The first holds its jobs while the second takes others.
            until("the first has jobs", () -> take("first", first, seen));
            until("the second has jobs", () -> take("second", second, seen));
            until("all jobs arrived", () -> {
                take("first", first, seen);
                take("second", second, seen);
                return seen.size() == jobs.size();
            });
            commit(first);
            commit(second);
            untilFinished(clients, jobs.size(), () -> {
                take("first", first, seen);
                take("second", second, seen);
            });
        }
    }

    /** Four members work on 24 partitions, and are replaced one by one. Prints the lag when every job was done and all have left. */
    static void changingWorkers(Clients clients) throws Exception {
        int count = 24_000;
        configure(clients, "share.auto.offset.reset", "earliest");
        try (var producer = clients.producer("batch.size=500")) {
            for (int job = 0; job < count; job++) {
                producer.send(new ProducerRecord<>(clients.topic(), job % 24, null, String.valueOf(job)));
            }
        }
        Set<String> done = ConcurrentHashMap.newKeySet();
        var threads = Executors.newCachedThreadPool();
        List<Future<?>> workers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            // The first four leave when their successors join.
            int from = i < 4 ? 0 : (i - 3) * count / 5;
            int to = i < 4 ? (i + 1) * count / 5 : count;
            workers.add(threads.submit(() -> {
                until("its turn has come", () -> pause(20) && done.size() >= from);
                try (var worker = clients.worker("max.poll.records=50")) {
                    until("its turn is over", () -> {
                        for (var job : worker.poll(POLL)) {
                            pause(3);
                            done.add(job.value());
                        }
                        return done.size() >= to;
                    });
                    commit(worker);
                }
                return null;
            }));
        }
        threads.shutdown();
        for (var worker : workers) {
            worker.get();
        }
        try (var admin = clients.admin()) {
            var request = Map.of(clients.topic(), new ListShareGroupOffsetsSpec());
            var offsets = admin.listShareGroupOffsets(request).partitionsToOffsetInfo(clients.topic()).get();
            print(offsets.values().stream().mapToLong(offset -> offset.lag().orElseThrow()).sum());
        }
    }

    /** Works off 300 jobs with one key, in order. Prints how many took longer than half of a fetch's wait. */
    static void oneKey(Clients clients) throws Exception {
        configure(clients, "share.auto.offset.reset", "earliest");
        configure(clients, "share.key.order.enable", "true");
        try (var producer = clients.producer()) {
            for (int job = 0; job < 300; job++) {
                producer.send(new ProducerRecord<>(clients.topic(), 0, "key", String.valueOf(job)));
            }
        }
        List<Long> times = new ArrayList<>();
        try (var worker = clients.worker("fetch.max.wait.ms=2000")) {
            until("all jobs arrived", () -> {
                worker.poll(POLL).forEach(job -> times.add(System.nanoTime()));
                return times.size() == 300;
            });
        }
        print(IntStream.range(1, times.size()).filter(i -> times.get(i) - times.get(i - 1) > 1_000_000_000L).count());
    }

    // Stands for the time that work takes.
    private static boolean pause(int milliseconds) throws InterruptedException {
        Thread.sleep(milliseconds);
        return true;
    }

    private static void configure(Clients clients, String name, String value) throws Exception {
        try (var admin = clients.admin()) {
            var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
            var group = new ConfigResource(ConfigResource.Type.GROUP, clients.topic());
            admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
        }
    }

    private static boolean take(String name, KafkaShareConsumer<String, String> worker, Set<String> seen) {
        var jobs = worker.poll(POLL);
        for (var job : jobs) {
            seen.add(job.value());
            print(name, job.value(), job.deliveryCount().orElseThrow());
        }
        return !jobs.isEmpty();
    }

    private static void work(Clients clients, List<String> jobs, Function<ConsumerRecord<String, String>, AcknowledgeType> decide)
        throws Exception {
        enqueue(clients, jobs);
        try (var worker = clients.worker(EXPLICIT)) {
            Runnable step = () -> {
                for (var job : worker.poll(POLL)) {
                    print(job.value(), job.deliveryCount().orElseThrow());
                    worker.acknowledge(job, decide.apply(job));
                }
                commit(worker);
            };
            untilFinished(clients, jobs.size(), step);
        }
    }

    private static void commit(KafkaShareConsumer<String, String> worker) {
        worker.commitSync().values().forEach(failure -> failure.ifPresent(cause -> {
            throw cause;
        }));
    }

    private static void untilFinished(Clients clients, long end, Runnable step) throws Exception {
        try (var admin = clients.admin()) {
            var request = Map.of(clients.topic(), new ListShareGroupOffsetsSpec());
            until("the group's start offset is " + end, () -> {
                step.run();
                var offsets = admin.listShareGroupOffsets(request).partitionsToOffsetInfo(clients.topic()).get();
                var offset = offsets.get(clients.partition(0));
                return offset != null && offset.startOffset() == end;
            });
        }
    }

    private static void enqueue(Clients clients, List<String> jobs) throws Exception {
        configure(clients, "share.auto.offset.reset", "earliest");
        try (var producer = clients.producer()) {
            for (var sent : jobs.stream().map(job -> producer.send(new ProducerRecord<>(clients.topic(), 0, null, job))).toList()) {
                sent.get();
            }
        }
    }
}
