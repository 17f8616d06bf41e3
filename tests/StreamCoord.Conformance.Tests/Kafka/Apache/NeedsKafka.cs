namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>The base of tests that need Apache Kafka. Checks KAFKA_HOME before a test starts anything.</summary>
[RunsIn(TestTier.Soak)]
public abstract class NeedsKafka
{
    protected NeedsKafka() => KafkaDistribution.Find();

    /// <summary>The first words of each line.</summary>
    protected static string[] FirstWords(int count, IEnumerable<string> lines) =>
        [.. lines.Select(line => string.Join(' ', line.Split(' ').Take(count)))];
}
