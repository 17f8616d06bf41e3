using System.Text;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Upgrade.Tests;

/// <summary>Compares topics with what was written, through librdkafka.</summary>
internal static class KafkaReader
{
    /// <summary>Asserts that each partition has exactly these committed records.</summary>
    public static async Task AssertRecordsAsync(string servers, Dictionary<string, Written.Topic> topics)
    {
        Dictionary<string, string[]> expected = topics
            .SelectMany(topic => topic.Value.Partitions.Select((records, partition) => (Name: $"{topic.Key}/{partition}", records)))
            .ToDictionary(each => each.Name, each => each.records.Select(record => $"{each.Name} {record}").ToArray());
        List<(string Partition, string Line)> read = await Task.Factory.StartNew(
            () => Read(servers, topics),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        Assert.All(expected, each => Assert.Equal(each.Value, read.Where(one => one.Partition == each.Key).Select(one => one.Line)));
    }

    private static List<(string Partition, string Line)> Read(string servers, Dictionary<string, Written.Topic> topics)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = "reader",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchWaitMaxMs = 10,
            CheckCrcs = true,
            IsolationLevel = Confluent.Kafka.IsolationLevel.ReadCommitted,
        };
        using IConsumer<string?, string?> consumer = new ConsumerBuilder<string?, string?>(config).Build();
        HashSet<Confluent.Kafka.TopicPartition> unread =
        [
            .. topics.SelectMany(topic => topic.Value.Partitions.Select((_, i) => new Confluent.Kafka.TopicPartition(topic.Key, i))),
        ];
        consumer.Assign(unread.Select(partition => new TopicPartitionOffset(partition, Confluent.Kafka.Offset.Beginning)));
        List<(string, string)> read = [];
        while (unread.Count > 0)
        {
            ConsumeResult<string?, string?> result = consumer.Consume(RealTime.Limit(seconds: 60))
                ?? throw new TimeoutException($"Unread: {string.Join(", ", unread)}");
            if (result.IsPartitionEOF)
            {
                unread.Remove(result.TopicPartition);
                continue;
            }
            Message<string?, string?> message = result.Message;
            string[] headers = [.. message.Headers.Select(header => $"{header.Key}={Encoding.UTF8.GetString(header.GetValueBytes())}")];
            var record = new Written.Entry(result.Offset.Value, message.Timestamp.UnixTimestampMs, message.Key, message.Value, headers);
            string name = $"{result.Topic}/{result.Partition.Value}";
            read.Add((name, $"{name} {record}"));
        }
        return read;
    }
}
