using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>A record waiting to be appended.</summary>
/// <param name="Record">The record.</param>
/// <param name="BatchBytesMax">The topic's <c>max.message.bytes</c> when the record was accepted.</param>
internal sealed record PendingRecord(NewRecord Record, int BatchBytesMax)
{
    private readonly TaskCompletionSource<AppendReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The reply that the record would have had alone. Never faults.</summary>
    public Task<AppendReply> Reply => _reply.Task;

    public void Complete(AppendReply reply) => _reply.TrySetResult(reply);
}
