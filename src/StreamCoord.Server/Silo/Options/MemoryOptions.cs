using StreamCoord.Configuration;
using StreamCoord.Memory;

namespace StreamCoord.Silo.Options;

/// <summary>Memory limits for client requests. Immutable; a change needs a restart.</summary>
internal sealed class MemoryOptions
{
    /// <summary>Total memory for requests, responses and streams; 0 is a quarter of the process limit.</summary>
    /// <value>0: a quarter of the machine's memory, or of the limit of the container or the heap.</value>
    [Option("Memory:RequestBytesMax", min: 0)]
    public long RequestBytesMax { get; init; }

    /// <summary>How long a request waits for memory, and a stalled client may hold memory that others need.</summary>
    /// <value>10,000.</value>
    [Option("Memory:PatienceMs", min: 100)]
    public int PatienceMs { get; init; } = (int)RequestMemory.DefaultPatience.TotalMilliseconds;

    /// <summary>
    /// The read-ahead buffer per connection: .NET's 1 MiB, or less if 1,024 connections would exceed the request memory limit.
    /// </summary>
    public int SocketBytesMax => (int)Math.Clamp(BytesMax / 1_024, RequestMemory.UncountedBytes, 1024 * 1024);

    private long BytesMax => RequestBytesMax == 0 ? RequestMemory.DefaultBytesMax : RequestBytesMax;

    public RequestMemory Create() => new(BytesMax, TimeSpan.FromMilliseconds(PatienceMs));
}
