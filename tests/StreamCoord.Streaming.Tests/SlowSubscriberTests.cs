using Orleans.Streams;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests;

/// <summary>Tests slow subscribers with little memory for their backlog.</summary>
public sealed class SlowSubscriberTests(TopicsFixture topics)
{
    [Fact]
    public async Task SlowSubscriber_BlocksNoOthers_AndMissesNothing()
    {
        string topic = topics.NewName();
        await using AppCluster app = await topics.StartAppAsync(options =>
            (options.Topics[topic], options.BacklogBytes, options.HoldUpMs) = (1, 4_096, 20)
        );
        (string slow, string fast, string neighbour) = (topics.NewName(), topics.NewName(), topics.NewName());
        var mayGoOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Received.By(slow).Before = item => item == "3" ? mayGoOn.Task : Task.CompletedTask;
        await app.Subscriber(slow).SubscribeAsync(topic, "key");
        await app.Subscriber(fast).SubscribeAsync(topic, "key");
        await app.Subscriber(neighbour).SubscribeAsync(topic, "other");

        string[] sent = [.. Enumerable.Range(0, 500).Select(number => $"{number}")];
        await app.Subscriber("sender").SendAsync(topic, "key", sent);
        await app.Subscriber("sender").SendAsync(topic, "other", sent);

        Assert.Equal(sent, await Received.By(fast).TakeAsync(sent.Length));
        Assert.Equal(sent, await Received.By(neighbour).TakeAsync(sent.Length));
        await Poll.UntilAsync(() => Received.By(slow).Items.Count >= 3);
        Assert.Equal(3, Received.By(slow).Items.Count);
        mayGoOn.SetResult();
        Assert.Equal(sent, await Received.By(slow).TakeAsync(sent.Length));
    }

    [Fact]
    public async Task BatchObservers_GetSeveralEventsAtOnce()
    {
        string topic = topics.NewName();
        await using AppCluster app = await topics.StartAppAsync(options => (options.Topics[topic], options.EventsPerCall) = (1, 50));
        var observer = new Batches();
        StreamSubscriptionHandle<string> handle = await app.Stream<string>(topic, "key").SubscribeAsync(observer);

        string[] sent = [.. Enumerable.Range(0, 500).Select(number => $"{number}")];
        await app.Subscriber("sender").SendAsync(topic, "key", sent);

        await Poll.UntilAsync(() => observer.Items.Count >= sent.Length);
        Assert.Equal(sent, observer.Items);
        Assert.InRange(observer.Calls, 10, 200);
        await handle.UnsubscribeAsync();
    }

    private sealed class Batches : IAsyncBatchObserver<string>
    {
        private readonly Lock _gate = new();
        private readonly List<string> _items = [];

        public int Calls { get; private set; }

        public IReadOnlyList<string> Items
        {
            get
            {
                lock (_gate)
                {
                    return [.. _items];
                }
            }
        }

        public Task OnNextAsync(IList<SequentialItem<string>> items)
        {
            lock (_gate)
            {
                Calls++;
                _items.AddRange(items.Select(item => item.Item));
            }
            return Task.CompletedTask;
        }

        public Task OnErrorAsync(Exception ex) => Task.CompletedTask;
    }
}
