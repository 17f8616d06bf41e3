using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using StreamCoord.Log.Storage;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>What a run covers.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last.</param>
/// <param name="LastEpoch">The leader epoch of the last offset, which tells this log from one that has diverged. It can be unknown.</param>
/// <param name="PrunedTo">The entries of the records that compaction had removed below this offset were dropped.</param>
internal readonly record struct KeyRunScope(Offset From, Offset To, LeaderEpoch LastEpoch, Offset PrunedTo);

/// <summary>The format of a run's file: blocks of sorted entries, then a footer. See docs/internals/log-files.md. Pure.</summary>
internal static class KeyRunLayout
{
    public const string Suffix = ".keys";

    /// <summary>A search reads one block of each run. A smaller one would need more memory for the fences.</summary>
    public const int BlockBytes = 1024;

    public const int BlockEntries = BlockBytes / KeyEntry.SizeBytes - 1;

    private const uint Kind = 0x5343_4B59; // "SCKY"
    private const ushort Version = 1;
    private const int FixedBytes = 36;

    public static string NameOf(KeyRunScope scope) =>
        string.Create(CultureInfo.InvariantCulture, $"{scope.From.Value:D20}-{scope.To.Value:D20}{Suffix}");

    /// <summary>The part of a block's first hash that is kept in memory.</summary>
    public static uint FenceOf(ulong hash) => (uint)(hash >> 32);

    public static long CountBlocks(long entries) => (entries + BlockEntries - 1) / BlockEntries;

    public static Span<KeyEntry> EntriesOf(Span<byte> block) => MemoryMarshal.Cast<byte, KeyEntry>(block)[..BlockEntries];

    /// <summary>Ends a block with its number and its checksum.</summary>
    public static void Seal(Span<byte> block, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(block[^KeyEntry.SizeBytes..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(block[^sizeof(uint)..], Crc32C.Compute(block[..^sizeof(uint)]));
    }

    public static bool IsIntact(ReadOnlySpan<byte> block, long number) =>
        BinaryPrimitives.ReadInt64LittleEndian(block[^KeyEntry.SizeBytes..]) == number
        && BinaryPrimitives.ReadUInt32LittleEndian(block[^sizeof(uint)..]) == Crc32C.Compute(block[..^sizeof(uint)]);

    /// <summary>Returns the footer, followed by its size.</summary>
    public static byte[] WriteFooter(KeyRunScope scope, long count, ReadOnlySpan<uint> fences)
    {
        byte[] content = new byte[FixedBytes + fences.Length * sizeof(uint)];
        BinaryPrimitives.WriteInt64LittleEndian(content, scope.From.Value);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(8), scope.To.Value);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(16), scope.PrunedTo.Value);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(24), count);
        BinaryPrimitives.WriteInt32LittleEndian(content.AsSpan(32), scope.LastEpoch.Value);
        MemoryMarshal.AsBytes(fences).CopyTo(content.AsSpan(FixedBytes));
        byte[] footer = CheckedFile.ToBytes(Kind, Version, content);
        return [.. footer, .. BitConverter.GetBytes(footer.Length)];
    }

    /// <summary>Parses a footer without its size. Returns null if it is damaged or of another version.</summary>
    public static (KeyRunScope Scope, long Count, uint[] Fences)? TryReadFooter(byte[] footer)
    {
        if (CheckedFile.TryParse(footer, "", Kind, ushort.MaxValue, out ushort version) is not { Length: >= FixedBytes } content)
        {
            return null;
        }
        var scope = new KeyRunScope(
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(content)),
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(8))),
            new LeaderEpoch(BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(32))),
            new Offset(BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(16)))
        );
        long count = BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(24));
        uint[] fences = MemoryMarshal.Cast<byte, uint>(content.AsSpan(FixedBytes)).ToArray();
        return version == Version && fences.Length == CountBlocks(count) ? (scope, count, fences) : null;
    }
}
