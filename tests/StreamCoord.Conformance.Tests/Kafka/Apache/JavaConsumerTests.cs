using StreamCoord.Conformance.Tests.Kafka.Librdkafka;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests Java's consumer in groups of both protocols. The scenarios are in witness/Consuming.java.</summary>
public sealed class JavaConsumerTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    [Theory]
    [InlineData("classic")]
    [InlineData("consumer")]
    public async Task ANewMember_ResumesAtTheCommittedOffset(string protocol)
    {
        string topic = await shared.CreateTopicAsync();
        await shared.ProduceAsync(topic, 0, 10);

        Assert.Equal(["0 1 2 3"], await kafka.JavaAsync("take-four", shared.Servers, topic, protocol));
        Assert.Equal(["4 5 6 7"], await kafka.JavaAsync("take-four", shared.Servers, topic, protocol));
    }

    [Theory]
    [InlineData("classic")]
    [InlineData("consumer")]
    public async Task ASecondMember_TakesHalfOfThePartitionsUntilItLeaves_AndEachRecordArrivesOnce(string protocol)
    {
        string topic = await shared.CreateTopicAsync(partitions: 4);

        string[] lines = await kafka.JavaAsync("rebalance", shared.Servers, topic, protocol);

        Assert.Equal(
            [("alone first", 4), ("left first", 4), ("together first", 2), ("together second", 2)],
            FirstWords(2, lines).Order().CountBy(owner => owner).Select(count => (count.Key, count.Value))
        );
        Assert.Equal(
            Enumerable.Range(0, 4).SelectMany(_ => Enumerable.Range(0, 3), (partition, offset) => $"{partition} {offset}"),
            lines.Select(line => line.Split(' ', 3)[2]).Order()
        );
    }
}
