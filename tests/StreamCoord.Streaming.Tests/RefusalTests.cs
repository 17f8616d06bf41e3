using Orleans.Providers.Streams.Common;
using StreamCoord.Streaming.Tests.Clusters;

namespace StreamCoord.Streaming.Tests;

/// <summary>Unsupported operations fail with a message that explains what is supported.</summary>
public sealed class RefusalTests(TopicsFixture topics)
{
    [Fact]
    public async Task AStreamOfAnotherNamespace_IsRefused()
    {
        ArgumentException sending = await Assert.ThrowsAsync<ArgumentException>(() =>
            topics.App.Stream<string>("invoices", "key").OnNextAsync("x")
        );
        ArgumentException subscribing = await Assert.ThrowsAsync<ArgumentException>(() =>
            topics.App.Subscriber(topics.NewName()).SubscribeAsync("invoices", "key")
        );

        Assert.All([sending, subscribing], refusal => Assert.Contains("does not serve the namespace 'invoices'", refusal.Message));
        Assert.All([sending, subscribing], refusal => Assert.Contains("Add it to StreamCoordStreamOptions.Topics", refusal.Message));
    }

    [Fact]
    public async Task WhatCannotBeSent_IsRefused()
    {
        Assert.Contains(
            "has no key",
            (await Assert.ThrowsAsync<ArgumentException>(() => topics.App.Stream<string>(TopicsFixture.Topic, "").OnNextAsync("x"))).Message
        );
        Assert.Contains(
            "Send them without one",
            (
                await Assert.ThrowsAsync<ArgumentException>(() =>
                    topics.App.Stream<string>(TopicsFixture.Topic, "key").OnNextAsync("x", new EventSequenceTokenV2(1))
                )
            ).Message
        );

        ArgumentException type = await Assert.ThrowsAsync<ArgumentException>(() =>
            topics.App.Stream<Type>(TopicsFixture.Topic, "types").OnNextAsync(typeof(string))
        );

        Assert.Contains("System.Type", type.Message);
        Assert.Contains("for stream shared/types cannot be written as JSON", type.Message);

        ArgumentException lossy = await Assert.ThrowsAsync<ArgumentException>(() =>
            topics.App.Stream<(int, object)>(TopicsFixture.Topic, "pairs").OnNextAsync((1, Guid.Empty))
        );

        Assert.Contains(".Item2 is a Guid, and would be read as a JsonElement", lossy.Message);
    }

    [Fact]
    public async Task ATopicWithAnotherNumberOfPartitions_IsRefused()
    {
        string topic = topics.NewName();
        await topics.Client.Topics.CreateAsync(topic, 2, cancellationToken: TestContext.Current.CancellationToken);
        await using AppCluster app = await topics.StartAppAsync(options => options.Topics[topic] = 3);

        StreamCoordException refusal = await Assert.ThrowsAsync<StreamCoordException>(() =>
            app.Stream<string>(topic, "key").OnNextAsync("x")
        );

        Assert.Equal(ErrorCode.InvalidPartitions, refusal.Code);
        Assert.Contains("Set it to 2 on all silos", refusal.Message);
    }

    [Fact]
    public async Task OrleansOwnBatches_AreRefused()
    {
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() =>
            AppCluster.StartAsync(
                topics.Silo.Gateway,
                topics.ClusterId,
                options => options.Topics["orders"] = 3,
                1,
                streams => streams.ConfigurePullingAgent(agent => agent.Configure(pulling => pulling.BatchContainerBatchSize = 10))
            )
        );

        Assert.Contains(nameof(StreamCoordStreamOptions.EventsPerCall), refusal.ToString());
    }

    [Theory]
    [MemberData(nameof(WrongOptions))]
    public void Options_ThatCannotWork_AreRefused(string expected, Action<StreamCoordStreamOptions> configure)
    {
        var options = new StreamCoordStreamOptions();
        options.Topics["orders"] = 1;
        configure(options);

        Assert.Contains(expected, options.Check());
    }

    public static TheoryData<string, Action<StreamCoordStreamOptions>> WrongOptions =>
        new()
        {
            { "Topics is empty", options => options.Topics.Clear() },
            { "Topics has 0 partitions for 'orders'", options => options.Topics["orders"] = 0 },
            { "Topics: ", options => options.Topics["a/b"] = 1 },
            { "GroupId is empty", options => options.GroupId = "" },
            { "Start is None", options => options.Start = OffsetReset.None },
            { "EventsPerCall is 0. It must be from 1 to 10000", options => options.EventsPerCall = 0 },
            { "CheckpointIntervalMs is 0", options => options.CheckpointIntervalMs = 0 },
            { "BacklogBytes is 0", options => options.BacklogBytes = 0 },
            { "HoldUpMs is -1", options => options.HoldUpMs = -1 },
        };
}
