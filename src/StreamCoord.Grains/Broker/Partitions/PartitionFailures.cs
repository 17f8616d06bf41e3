using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions;

/// <summary>Converts expected log exceptions to error replies. Stateless.</summary>
internal static class PartitionFailures
{
    /// <summary>Runs an action on a log. The action starts synchronously.</summary>
    public static async Task<T> GuardAsync<T>(TopicPartition partition, Func<Task<T>> action, Func<ErrorCode, string, T> refuse)
    {
        try
        {
            return await action();
        }
        catch (IOException exception)
        {
            return refuse(ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
        }
        catch (ObjectDisposedException)
        {
            return refuse(ErrorCode.NotLeaderOrFollower, $"{partition} was just deleted, or the silo is stopping.");
        }
    }

    /// <summary>Creates a fetch error reply.</summary>
    public static FetchReply RefuseFetch(ErrorCode error, string message) =>
        new(error, message, RecordData.Empty, Offset.None, Offset.None, Offset.None);
}
