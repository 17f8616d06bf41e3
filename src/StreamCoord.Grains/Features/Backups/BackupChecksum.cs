using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// A checksum of the names, contents and order of an archive's files. It covers what the CRCs of batches do not: offsets, leader epochs,
/// state files and the manifest. Immutable. See docs/internals/backup.md.
/// </summary>
internal readonly record struct BackupChecksum(uint Value)
{
    /// <summary>The pax attribute of the manifest that holds it. Every tar program ignores this one silently.</summary>
    public const string Attribute = "comment";

    /// <summary>The start of the attribute's value.</summary>
    public const string Prefix = "crc32c:";

    /// <summary>Returns the checksum after one more file.</summary>
    public BackupChecksum Add(string name, ReadOnlySpan<byte> content)
    {
        ReadOnlySpan<uint> parts = [Value, Crc32C.Compute(Encoding.UTF8.GetBytes(name)), Crc32C.Compute(content)];
        return new BackupChecksum(Crc32C.Compute(MemoryMarshal.AsBytes(parts)));
    }

    /// <summary>The attribute's value.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Value:x8}");
}
