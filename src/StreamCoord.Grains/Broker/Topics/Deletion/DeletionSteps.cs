using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Topics;

/// <summary>What a feature stores under a topic's name, and so would lose to the next topic of that name. Thread-safe.</summary>
internal interface INamedTopicState
{
    /// <summary>Saves it with the deleted topic, before the name is free. Repeated after a failure.</summary>
    Task SaveAsync(DeletedTopic topic);

    /// <summary>Puts it back under <see cref="DeletedTopic.NewName"/>, before clients see the topic. Repeated after a failure.</summary>
    Task RestoreAsync(DeletedTopic topic);
}

/// <summary>The steps of keeping a topic and of its return that involve other silos. They outlast a failover. Thread-safe.</summary>
internal sealed class DeletionSteps(
    DeletedTopicCache cache,
    IEnumerable<INamedTopicState> states,
    IClusterNodes nodes,
    IGrainFactory grains,
    TimeProvider time,
    Attempts attempts
)
{
    // Below the timeout of the grain call that waits for the steps.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan AnnounceLimit = TimeSpan.FromSeconds(3);

    /// <summary>Hides the topic on every live silo. One that missed it would append the next topic's records to this one.</summary>
    /// <exception cref="IOException">A silo or a coordinator is unavailable.</exception>
    public Task HideAsync(DeletedTopic topic) => RunAsync(topic, state => state.SaveAsync(topic));

    /// <exception cref="IOException">A silo or a coordinator is unavailable.</exception>
    public Task PrepareReturnAsync(DeletedTopic topic) => RunAsync(topic, state => state.RestoreAsync(topic));

    /// <summary>Notifies the silos that respond. The others learn of the change from the tree.</summary>
    public Task TryAnnounceAsync(DeletedTopic topic) => attempts.TryAsync(() => AnnounceAsync(topic));

    private async Task RunAsync(DeletedTopic topic, Func<INamedTopicState, Task> step)
    {
        var retry = new Retry(time, Patience, PauseMs: 250);
        if (await retry.IdempotentAsync(() => attempts.TryAsync(AttemptAsync), failure => failure is not null) is { } last)
        {
            throw new IOException($"A silo or a group coordinator is unavailable, so the change will be finished later: {last}");
        }

        async Task AttemptAsync()
        {
            await AnnounceAsync(topic);
            await Task.WhenAll(states.Select(step));
        }
    }

    private Task AnnounceAsync(DeletedTopic topic)
    {
        cache.Announce(topic);
        IEnumerable<Task> calls =
            from replica in nodes.Alive
            where replica.Node != nodes.Self
            select grains.GetGrain<INodeDeletionsGrain>(NodeKey.Of(replica.Node, "")).Announce(topic);
        return Task.WhenAll(calls).WaitAsync(AnnounceLimit, time);
    }
}
