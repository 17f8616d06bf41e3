using System.Collections.Concurrent;

namespace StreamCoord.Topics;

/// <summary>
/// Gets topic metadata from the topic grains, and falls back to this silo's cache if a grain does not respond in time. Clients then learn
/// the new leaders without waiting for the grain's silo to be declared dead. Thread-safe.
/// </summary>
internal sealed class HeardTopics(ITopicNames heard, TimeProvider time)
{
    private const int RememberedMax = 10_000;

    /// <summary>How long to wait for a grain; many times its normal latency.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a write waits for a grain that has answered before. A slow silo must not be felt.</summary>
    private static readonly TimeSpan WritePatience = TimeSpan.FromMilliseconds(20);

    /// <summary>How long the configs that <see cref="FindRecent"/> returns may be out of date.</summary>
    private static readonly TimeSpan RecentAgeMax = TimeSpan.FromSeconds(10);

    // The topics that were written through this silo. It is emptied when it is full.
    private readonly ConcurrentDictionary<TopicId, (TopicDescription Topic, long ReadAt)> _written = new();

    /// <summary>
    /// Returns what <see cref="FindForWriteAsync"/> has lately found, or null. Its id and partition count are current, because every live
    /// silo has read a topic's deletion or growth before that is acknowledged.
    /// </summary>
    public TopicDescription? FindRecent(string name) =>
        heard.FindId(name) is { } topicId
        && _written.TryGetValue(topicId, out (TopicDescription Topic, long ReadAt) known)
        && known.Topic.Name == name
        && !heard.Contains(new(name, known.Topic.Partitions.Count))
        && time.GetElapsedTime(known.ReadAt) < RecentAgeMax
            ? known.Topic
            : null;

    /// <summary>Describes a topic.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="ask">Calls the topic grain. Throws or returns <see cref="ErrorCode.LeaderNotAvailable"/> if it is unreachable.</param>
    /// <returns>The topic, without its configs if it came from the cache.</returns>
    public async Task<TopicReply> FindAsync(string name, Func<Task<TopicReply>> ask)
    {
        Task<TopicReply> asked = ask();
        try
        {
            TopicReply reply = await asked.WaitAsync(Patience, time);
            return reply.Error == ErrorCode.LeaderNotAvailable && heard.Describe(name) is { } known ? TopicReply.Done(known) : reply;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return heard.Describe(name) is { } known ? TopicReply.Done(known) : await asked;
        }
    }

    /// <summary>
    /// Like <see cref="FindAsync"/>, but waits only briefly if an earlier call has returned the topic's configs. These may then be out of
    /// date, which the partition's leader notices if it matters.
    /// </summary>
    public async Task<TopicReply> FindForWriteAsync(string name, Func<Task<TopicReply>> ask)
    {
        Task<TopicReply> found = FindAsync(name, AskAndRememberAsync);
        if (heard.FindId(name) is { } topicId && _written.TryGetValue(topicId, out (TopicDescription Topic, long) earlier))
        {
            await ((Task)found).WaitAsync(WritePatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!found.IsCompleted && heard.Describe(name) is { } known && known.TopicId == topicId)
            {
                found.Ignore();
                return TopicReply.Done(known with { Configs = earlier.Topic.Configs });
            }
        }
        return await found;

        async Task<TopicReply> AskAndRememberAsync()
        {
            TopicReply reply = await ask();
            if (reply.Topic is { } topic)
            {
                if (!_written.ContainsKey(topic.TopicId) && _written.Count >= RememberedMax)
                {
                    _written.Clear();
                }
                _written[topic.TopicId] = (topic, time.GetTimestamp());
            }
            return reply;
        }
    }

    /// <summary>Describes one of all topics, without its configs. Asks its grain only if this silo's cache lacks it.</summary>
    public ValueTask<TopicReply> FindListedAsync(string name, Func<Task<TopicReply>> ask) =>
        heard.Describe(name) is { } known ? new(TopicReply.Done(known)) : new(FindAsync(name, ask));

    /// <summary>The names of all topics.</summary>
    /// <param name="ask">Calls the catalogue grain.</param>
    public async Task<IReadOnlyCollection<string>> ListAsync(Func<Task<IReadOnlyList<string>>> ask)
    {
        Task<IReadOnlyList<string>> asked = ask();
        try
        {
            return await asked.WaitAsync(Patience, time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return heard.List() is { Count: > 0 } names ? names : await asked;
        }
    }
}
