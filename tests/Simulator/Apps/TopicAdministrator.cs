using StreamCoord.Client;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Empties, configures and deletes a topic, and creates it again. The client retries each call, and no attempt may act after its call has
/// succeeded, or on a later topic.
/// </summary>
internal sealed class TopicAdministrator(Cluster cluster) : AppWorkload(cluster, "administered", pauseMs: 100)
{
    private readonly HashSet<TopicId> _used = [];

    public override IEnumerable<(string Name, int Count)> Activity => [("administered topics", RoundCount)];

    public override bool CreatesTopics => true;

    protected override async Task RunRoundAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        // A call that has failed may still act on this topic, so the rest is skipped then.
        await TryAsync(UseAsync);
        await RepeatAsync(app => app.Client.Topics.DeleteAsync(Name));
    }

    private async Task UseAsync(App app)
    {
        (TopicAdmin topics, var partition) = (app.Client.Topics, new TopicPartition(Name, 0));
        if (await topics.FindAsync(Name) is not { } created || !_used.Add(created.TopicId))
        {
            return;
        }
        await using Producer producer = app.Client.CreateProducer(new() { CreatesTopics = false, DeliveryTimeoutMs = 20_000 });
        await topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, "3600000")]);
        await topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, null)]);
        await topics.DeleteRecordsAsync(partition, Offset.None);
        DeliveryReport kept = await producer.ProduceAsync(Name, OutgoingRecord.Of(null, NewValue()));
        await app.DelayAsync(World.Between(0, World.Pick(1, 100, 5_000)));

        // While its grain is active twice, a description can be out of date.
        TopicDescription? topic = await topics.FindAsync(Name);
        for (int left = 5; left > 0 && (topic?.TopicId != created.TopicId || topic.Configs.ContainsKey(TopicConfigs.RetentionMs)); left--)
        {
            await app.DelayAsync(3_000);
            topic = await topics.FindAsync(Name);
        }
        Client.Require(topic?.TopicId == created.TopicId, "A late call has deleted the topic.");
        Client.Require(topic?.Configs.ContainsKey(TopicConfigs.RetentionMs) != true, "A late call has set the retention again.");
        PartitionDescription log = await topics.DescribeAsync(partition);
        Client.Require(log.LogStartOffset <= kept.Offset, "A late call has deleted a newer record.");
        Client.Require(log.LogEndOffset.Value == 1, "A late call has appended a record of an earlier topic.");
    }
}
