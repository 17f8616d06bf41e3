using System.Text;
using Orleans.Providers.Streams.Common;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests;

/// <summary>A subscriber is notified of events that were deleted or have the wrong type, and then continues.</summary>
public sealed class GapTests(TopicsFixture topics)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task SubscriberBelowTheLogStart_IsNotified_AndResumesThere_AlsoTwoAtOnce()
    {
        (string topic, string group) = (topics.NewName(), topics.NewName());
        await using AppCluster app = await topics.StartAppAsync(options => (options.Topics[topic], options.GroupId) = (1, group));
        await app.Subscriber("sender").SendAsync(topic, "key", "0", "1", "2", "3");
        await topics.CommittedAsync(group, 4);
        await topics.Client.Topics.DeleteRecordsAsync(new TopicPartition(topic, 0), new Offset(2), Stop);
        string[] subscribers = [topics.NewName(), topics.NewName()];

        await Task.WhenAll(
            subscribers.Select(subscriber => app.Subscriber(subscriber).SubscribeAsync(topic, "key", new EventSequenceTokenV2(1)))
        );

        foreach (string subscriber in subscribers)
        {
            Assert.Equal(["2", "3"], await Received.By(subscriber).TakeAsync(2));
            EventGapException gap = Assert.IsType<EventGapException>(Assert.Single(Received.By(subscriber).Errors));
            Assert.Equal((1, 2), (gap.From.SequenceNumber, gap.ResumesAt.SequenceNumber));
            Assert.Contains("The log begins at 2", gap.Message);
            Assert.Contains("Subscribe with a token at or after that offset", gap.Message);
        }
    }

    [Fact]
    public async Task ATopicThatIsDeletedAndRecreated_ContinuesFromItsBeginning()
    {
        string topic = topics.NewName();
        await using AppCluster app = await topics.StartAppAsync(options => options.Topics[topic] = 1);
        string subscriber = topics.NewName();
        await app.Subscriber(subscriber).SubscribeAsync(topic, "key");
        await app.Subscriber("sender").SendAsync(topic, "key", "0", "1", "2", "3");
        await Received.By(subscriber).TakeAsync(4);

        await topics.Client.Topics.DeleteAsync(topic, Stop);
        await using Producer producer = topics.Client.CreateProducer();
        await producer.ProduceAsync(topic, OutgoingRecord.Of("key", "new"), Stop);

        Assert.Equal(["0", "1", "2", "3", "new"], await Received.By(subscriber).TakeAsync(5));
        Assert.Contains("deleted and recreated", Assert.IsType<EventGapException>(Assert.Single(Received.By(subscriber).Errors)).Message);
    }

    [Fact]
    public async Task AnEventThatCannotBeRead_IsNamed_AndTheNextOneComes()
    {
        (string key, string subscriber) = (topics.NewName(), topics.NewName());
        await topics.App.Subscriber(subscriber).SubscribeAsync(TopicsFixture.Topic, key);

        await using Producer producer = topics.Client.CreateProducer();
        foreach (byte[] value in new[] { "before"u8.ToArray(), [0xC3, 0x28], "behind"u8.ToArray() })
        {
            await producer.ProduceAsync(TopicsFixture.Topic, OutgoingRecord.Of(Encoding.UTF8.GetBytes(key), value), Stop);
        }

        Assert.Equal(["before", "behind"], await Received.By(subscriber).TakeAsync(2));
        await Poll.UntilAsync(() => Received.By(subscriber).Errors.Count > 0);
        UnreadableEventException unreadable = Assert.IsType<UnreadableEventException>(Assert.Single(Received.By(subscriber).Errors));
        Assert.Contains($"stream shared/{key} at offset {unreadable.Offset} cannot be read as System.String", unreadable.Message);
    }
}
