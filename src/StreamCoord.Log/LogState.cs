using System.Buffers.Binary;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log;

/// <summary>
/// The <c>state</c> file: partition metadata that cannot be derived from the batches. Written when a segment is sealed or a value must be
/// made durable. Recovery reads later changes from the batches. Layout: docs/internals/log-files.md.
/// </summary>
/// <param name="StartOffset">The first offset that is read from this disk.</param>
/// <param name="CleanedTo">The log is compacted below this offset.</param>
/// <param name="GapsBelow">
/// Segments that start below this offset may have offset gaps, from compaction on this replica or on its leader.
/// </param>
/// <param name="Epochs">The leader-epoch history at the time of writing.</param>
internal sealed record LogState(Offset StartOffset, Offset CleanedTo, Offset GapsBelow, IReadOnlyList<EpochStart> Epochs)
{
    public const string FileName = "state";

    private const uint Kind = 0x5343_5354; // "SCST"
    private const ushort VersionWithTier = 3;
    private const ushort Version = 2;
    private const ushort VersionWithoutGaps = 1;
    private const int FixedSizeBytes = 28;
    private const int OldFixedSizeBytes = 20;
    private const int EpochSizeBytes = 12;

    /// <summary>The first offset that clients may read, if earlier records are in the tier. Only then is version 3 written.</summary>
    public Offset? RemoteStart { get; init; }

    /// <summary>True if a first segment at this offset shows that earlier ones are lost. A log with gaps may begin with one.</summary>
    public bool HadRecordsBelow(Offset first) => first > GapsBelow || (Epochs is [var oldest, ..] && oldest.StartOffset < first);

    public void Write(ILogDisk disk, string directory) => CheckedFile.Write(disk, Path.Combine(directory, FileName), ToBytes());

    /// <summary>The content of the file.</summary>
    public byte[] ToBytes()
    {
        byte[] content = new byte[FixedSizeBytes + Epochs.Count * EpochSizeBytes + (RemoteStart is null ? 0 : sizeof(long))];
        BinaryPrimitives.WriteInt64BigEndian(content, StartOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(content.AsSpan(8), CleanedTo.Value);
        BinaryPrimitives.WriteInt64BigEndian(content.AsSpan(16), GapsBelow.Value);
        BinaryPrimitives.WriteInt32BigEndian(content.AsSpan(24), Epochs.Count);
        for (int i = 0; i < Epochs.Count; i++)
        {
            Span<byte> entry = content.AsSpan(FixedSizeBytes + i * EpochSizeBytes);
            BinaryPrimitives.WriteInt32BigEndian(entry, Epochs[i].Epoch.Value);
            BinaryPrimitives.WriteInt64BigEndian(entry[4..], Epochs[i].StartOffset.Value);
        }
        if (RemoteStart is { } remote)
        {
            BinaryPrimitives.WriteInt64BigEndian(content.AsSpan(^sizeof(long)), remote.Value);
        }
        return CheckedFile.ToBytes(Kind, RemoteStart is null ? Version : VersionWithTier, content);
    }

    /// <summary>Null when the file is missing or damaged.</summary>
    public static LogState? TryRead(ILogDisk disk, string directory) =>
        Decode(CheckedFile.TryRead(disk, Path.Combine(directory, FileName), Kind, VersionWithTier, out ushort version), version);

    /// <summary>Null when the file's bytes are damaged.</summary>
    public static LogState? TryParse(byte[] bytes) =>
        Decode(CheckedFile.TryParse(bytes, FileName, Kind, VersionWithTier, out ushort version), version);

    private static LogState? Decode(byte[]? content, ushort version)
    {
        if (content is not { Length: >= OldFixedSizeBytes })
        {
            return null;
        }
        int fixedSizeBytes = version == VersionWithoutGaps ? OldFixedSizeBytes : FixedSizeBytes;
        long count = content.Length < fixedSizeBytes ? 0 : BinaryPrimitives.ReadUInt32BigEndian(content.AsSpan(fixedSizeBytes - 4));
        // The CRC does not cover the version, but each version has other sizes.
        if (content.Length != fixedSizeBytes + count * EpochSizeBytes + (version == VersionWithTier ? sizeof(long) : 0))
        {
            return null;
        }
        var epochs = new EpochStart[count];
        for (int i = 0; i < epochs.Length; i++)
        {
            ReadOnlySpan<byte> entry = content.AsSpan(fixedSizeBytes + i * EpochSizeBytes);
            epochs[i] = new EpochStart(
                new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(entry)),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[4..]))
            );
        }
        var cleanedTo = new Offset(BinaryPrimitives.ReadInt64BigEndian(content.AsSpan(8)));
        Offset gapsBelow = version == VersionWithoutGaps ? cleanedTo : new Offset(BinaryPrimitives.ReadInt64BigEndian(content.AsSpan(16)));
        return new LogState(new Offset(BinaryPrimitives.ReadInt64BigEndian(content)), cleanedTo, gapsBelow, epochs)
        {
            RemoteStart =
                version == VersionWithTier ? new Offset(BinaryPrimitives.ReadInt64BigEndian(content.AsSpan(^sizeof(long)))) : null,
        };
    }
}
