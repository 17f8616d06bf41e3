using System.Buffers;
using System.IO.Pipelines;

namespace StreamCoord.Silo.Connections;

/// <summary>Detects TLS from a connection's first bytes without consuming them. Stateless.</summary>
internal static class TlsDetector
{
    private const int NeededBytes = 3;

    /// <summary>True for TLS; null if the connection closes before sending enough bytes.</summary>
    public static async ValueTask<bool?> IsTlsAsync(PipeReader input, CancellationToken cancellationToken)
    {
        ReadResult read = await input.ReadAtLeastAsync(NeededBytes, cancellationToken);
        bool? isTls = read.IsCanceled || read.Buffer.Length < NeededBytes ? null : IsTls(read.Buffer.Slice(0, NeededBytes).ToArray());
        input.AdvanceTo(read.Buffer.Start);
        return isTls;
    }

    // TLS starts with a handshake record (22) of version 3.1 or later. Orleans starts with a four-byte little-endian length of at most
    // 1,024, so its third byte is 0.
    private static bool IsTls(ReadOnlySpan<byte> start) => start is [22, 3, > 0];
}
