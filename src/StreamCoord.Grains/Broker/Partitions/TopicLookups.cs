using System.Collections.Concurrent;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Lets partitions that activate together share one description of their topic. A description lists every partition, so one for each would
/// take quadratic time. One per silo; thread-safe.
/// </summary>
internal sealed class TopicLookups
{
    // The call in flight for each topic.
    private readonly ConcurrentDictionary<string, Lazy<Task<TopicReply>>> _calls = new();

    /// <summary>Returns the reply to a call that begins after this one, so that it includes every earlier change.</summary>
    public async Task<TopicReply> DescribeAsync(string topic, Func<Task<TopicReply>> describe)
    {
        if (_calls.TryGetValue(topic, out Lazy<Task<TopicReply>>? earlier))
        {
            await Task.WhenAny(earlier.Value);
        }
        return await _calls.GetOrAdd(topic, _ => new(() => CallAsync(topic, describe))).Value;
    }

    private async Task<TopicReply> CallAsync(string topic, Func<Task<TopicReply>> describe)
    {
        try
        {
            // Other grains wait for this task, so it must not depend on the calling grain's scheduler.
            return await describe().ConfigureAwait(false);
        }
        finally
        {
            _calls.TryRemove(topic, out _);
        }
    }
}
