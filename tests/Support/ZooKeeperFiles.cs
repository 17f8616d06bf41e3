using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.TestSupport;

/// <summary>Writes ZooKeeper's files in the format of 3.4, without product code.</summary>
public static class ZooKeeperFiles
{
    /// <summary>Encodes fields in order. A byte array is a buffer, and an object array is a nested record.</summary>
    public static byte[] Jute(params object?[] fields)
    {
        using var output = new MemoryStream();
        Write(output, fields);
        return output.ToArray();
    }

    /// <summary>Encodes a transaction, whose time is its zxid.</summary>
    public static byte[] Transaction(long session, long zxid, int type, params object?[] body) => Jute(session, 0, zxid, zxid, type, body);

    public static string WriteLog(string directory, long firstZxid, IEnumerable<byte[]> transactions)
    {
        string path = Path.Combine(directory, $"log.{firstZxid:x}");
        object[] entries = [.. transactions.Select(bytes => new object[] { Adler32(bytes), bytes, (byte)'B' })];
        File.WriteAllBytes(path, [.. "ZKLG"u8, .. Jute(2, 0L, entries), .. new byte[4096]]);
        return path;
    }

    /// <summary>Writes a snapshot whose table has only the open ACL, as if all others were first used while it was being written.</summary>
    public static string WriteSnapshot(string directory, long zxid, IEnumerable<WholeZNode> znodes)
    {
        using var output = new MemoryStream();
        output.Write("ZKSN"u8);
        Write(output, [2, -1L, 0, 1, 1L, AclEntry.Open]);
        foreach (WholeZNode znode in znodes)
        {
            Write(output, [znode.Path.TrimEnd('/'), znode.Data, ReferenceEquals(znode.Acl, AclEntry.Open) ? 1L : 2L]);
            Write(output, [znode.Czxid.Value, znode.Mzxid.Value, znode.CtimeMs, znode.MtimeMs]);
            Write(output, [znode.Version, znode.ChildrenCreated, znode.Aversion, znode.Owner, znode.Pzxid.Value]);
        }
        Write(output, ["/"]);
        Write(output, [Adler32(output.ToArray()), "/"]);
        string path = Path.Combine(directory, $"snapshot.{zxid:x}");
        File.WriteAllBytes(path, output.ToArray());
        return path;
    }

    /// <summary>Writes a complete data directory whose newest transaction opens a session.</summary>
    public static string WriteDirectory(string directory, long zxid, IEnumerable<WholeZNode> znodes)
    {
        string files = Directory.CreateDirectory(Path.Combine(directory, "version-2")).FullName;
        WriteSnapshot(files, zxid - 1, znodes);
        WriteLog(files, zxid, [Transaction(1, zxid, -10, 30_000)]);
        return directory;
    }

    private static void Write(Stream output, object?[] fields)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        foreach (object? field in fields)
        {
            switch (field ?? -1)
            {
                case byte or bool:
                    output.WriteByte(Convert.ToByte(field, null));
                    break;
                case int value:
                    BinaryPrimitives.WriteInt32BigEndian(number, value);
                    output.Write(number[..sizeof(int)]);
                    break;
                case long value:
                    BinaryPrimitives.WriteInt64BigEndian(number, value);
                    output.Write(number);
                    break;
                case byte[] bytes:
                    Write(output, [bytes.Length]);
                    output.Write(bytes);
                    break;
                case string text:
                    Write(output, [Encoding.UTF8.GetBytes(text)]);
                    break;
                case IReadOnlyList<AclEntry> acl:
                    Write(output, [acl.Count, .. acl.Select(entry => new object[] { (int)entry.Permissions, entry.Scheme, entry.Id })]);
                    break;
                default:
                    Write(output, (object?[])field!);
                    break;
            }
        }
    }

    // A zlib stream ends with this checksum.
    private static long Adler32(byte[] bytes)
    {
        using var output = new MemoryStream();
        using (var zlib = new ZLibStream(output, CompressionLevel.NoCompression, leaveOpen: true))
        {
            zlib.Write(bytes);
        }
        return BinaryPrimitives.ReadUInt32BigEndian(output.GetBuffer().AsSpan((int)output.Length - sizeof(uint)));
    }
}
