using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>A fetch result and its request memory reservation. Disposal releases both.</summary>
internal sealed class MeteredFetch(FetchReply reply, RequestMemory memory, long takenBytes) : IDisposable
{
    private long _takenBytes = takenBytes;

    /// <summary>The fetch reply.</summary>
    public FetchReply Reply => reply;

    /// <inheritdoc/>
    public void Dispose()
    {
        reply.Data.Dispose();
        memory.Return(Interlocked.Exchange(ref _takenBytes, 0));
    }
}
