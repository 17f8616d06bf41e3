package witness;

import java.lang.reflect.Field;
import java.time.Duration;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Commits the transaction of one producer with another. The client has no API for it, so like Flink, this sets its private fields. */
final class Resuming {
    private Resuming() {
    }

    /** Repeats a commit that the writer has made, and then commits a transaction that a writer has left open. */
    static void commitElsewhere(Clients clients) throws Exception {
        commit(clients, write(clients, "repeated", true));
        commit(clients, write(clients, "resumed", false));
    }

    /** Returns what a checkpoint saves: the producer id and epoch of the transaction. */
    private static Object write(Clients clients, String value, boolean commits) throws Exception {
        var writer = clients.transactionalProducer();
        try {
            writer.beginTransaction();
            writer.send(new ProducerRecord<>(clients.topic(), 0, null, value)).get();
            Object manager = managerOf(writer);
            Object saved = field(manager, "producerIdAndEpoch").get(manager);
            if (commits) {
                writer.commitTransaction();
            }
            return saved;
        } finally {
            // With more time, it would abort the open transaction.
            writer.close(Duration.ZERO);
        }
    }

    private static void commit(Clients clients, Object saved) throws Exception {
        try (var committer = clients.producer("transactional.id=" + clients.topic())) {
            Object manager = managerOf(committer);
            synchronized (manager) {
                Field state = field(manager, "currentState");
                for (Object candidate : state.getType().getEnumConstants()) {
                    if (candidate.toString().equals("IN_TRANSACTION")) {
                        state.set(manager, candidate);
                    }
                }
                field(manager, "producerIdAndEpoch").set(manager, saved);
                field(manager, "transactionStarted").set(manager, true);
            }
            committer.commitTransaction();
        }
    }

    private static Object managerOf(KafkaProducer<String, String> producer) throws Exception {
        return field(producer, "transactionManager").get(producer);
    }

    private static Field field(Object owner, String name) throws Exception {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
