package witness;

import static witness.Clients.POLL;
import static witness.Clients.print;
import static witness.Clients.until;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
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
        try (var admin = clients.admin(); var producer = clients.producer()) {
            var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            var group = new ConfigResource(ConfigResource.Type.GROUP, clients.topic());
            admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
            for (var sent : jobs.stream().map(job -> producer.send(new ProducerRecord<>(clients.topic(), 0, null, job))).toList()) {
                sent.get();
            }
        }
    }
}
