using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Looks up topics by unvalidated, client-supplied names.</summary>
internal static class TopicLookup
{
    /// <summary>Returns the topic or an error.</summary>
    public static Task<TopicReply> FindAsync(IGrainFactory grains, string name)
    {
        return TopicName.Check(name) is { } illegal
            ? Task.FromResult(TopicReply.Refused(ErrorCode.InvalidTopicException, illegal))
            : ReadAsync(() => grains.GetGrain<ITopicGrain>(name).Describe());
    }

    /// <summary>Runs a topic query. Returns a retriable error if the grain is unreachable.</summary>
    public static Task<TopicReply> ReadAsync(Func<Task<TopicReply>> call) => CallAsync(call, ErrorCode.LeaderNotAvailable);

    /// <summary>Runs a topic change. Returns a timeout if the grain is unreachable; the change may still have been applied.</summary>
    public static Task<TopicReply> ChangeAsync(Func<Task<TopicReply>> call) => CallAsync(call, ErrorCode.RequestTimedOut);

    /// <summary>Whether a topic has a partition of that number.</summary>
    public static bool HasPartition(TopicDescription topic, int partition) => partition >= 0 && partition < topic.Partitions.Count;

    private static async Task<TopicReply> CallAsync(Func<Task<TopicReply>> call, ErrorCode unanswered)
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            // Orleans appends a stack trace to some messages.
            string cause = failure.Brief().Split('\n')[0].TrimEnd();
            return TopicReply.Refused(unanswered, $"The node that manages the topic could not be reached: {cause}");
        }
    }
}
