using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Parses the body of an import: one znode per line, as JSON.</summary>
internal static class ZNodeLines
{
    /// <summary>Reads exactly <paramref name="count"/> znodes, so that a body that ends early is never taken for the whole.</summary>
    /// <exception cref="CopyRefusedException">The body is invalid.</exception>
    public static async IAsyncEnumerable<WholeZNode> ReadAsync(
        PipeReader body,
        long count,
        long lineBytesMax,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        long lines = 0;
        ReadResult read;
        do
        {
            read = await body.ReadAsync(stop);
            ReadOnlySequence<byte> rest = read.Buffer;
            try
            {
                while (TryTakeLine(ref rest, read.IsCompleted, out ReadOnlySequence<byte> line))
                {
                    RequireShort(line);
                    yield return Parse(line, ++lines);
                }
                RequireShort(rest);
            }
            finally
            {
                body.AdvanceTo(rest.Start, rest.End);
            }
        } while (!read.IsCompleted);
        if (lines != count)
        {
            throw Invalid($"The body has {Counted.Of(lines, "znode")}, but 'count' is {count}. Send it again.");
        }

        void RequireShort(ReadOnlySequence<byte> line)
        {
            if (line.Length > lineBytesMax)
            {
                throw Invalid($"Znode number {lines + 1} takes more than {lineBytesMax} bytes. Raise ZooKeeper:JuteMaxBufferBytes.");
            }
        }
    }

    private static bool TryTakeLine(ref ReadOnlySequence<byte> rest, bool isLast, out ReadOnlySequence<byte> line)
    {
        var reader = new SequenceReader<byte>(rest);
        reader.AdvancePastAny("\r\n"u8);
        if (!reader.TryReadTo(out line, (byte)'\n') && isLast)
        {
            line = reader.UnreadSequence;
            reader.AdvanceToEnd();
        }
        rest = reader.UnreadSequence;
        return !line.IsEmpty;
    }

    private static WholeZNode Parse(ReadOnlySequence<byte> line, long number)
    {
        ImportedZNode? znode;
        try
        {
            znode = RequestModels.Parse<ImportedZNode>(line.IsSingleSegment ? line.FirstSpan : line.ToArray());
        }
        catch (RequestException failure)
        {
            throw Invalid($"Znode number {number} cannot be read: {failure.Message}");
        }
        if (znode is null)
        {
            throw Invalid($"Znode number {number} is null instead of an object.");
        }
        return new WholeZNode
        {
            Path = znode.Path,
            Data = znode.Data,
            Acl = znode.Acl?.Select(entry => new AclEntry((ZNodePermissions)entry.Permissions, entry.Scheme, entry.Id)).ToArray()
                ?? AclEntry.Open,
            Czxid = new Zxid(znode.Czxid),
            Mzxid = new Zxid(znode.Mzxid),
            Pzxid = new Zxid(znode.Pzxid),
            CtimeMs = znode.Ctime,
            MtimeMs = znode.Mtime,
            Version = znode.Version,
            Aversion = znode.Aversion,
            Owner = znode.Owner,
            ChildrenCreated = znode.ChildrenCreated,
        };
    }

    private static CopyRefusedException Invalid(string message) => new(ZNodeError.BadArguments, message);
}
