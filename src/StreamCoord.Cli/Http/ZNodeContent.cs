using System.Buffers;
using System.Net;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.Http;

/// <summary>The body of an exact import, encoded while it is sent.</summary>
/// <param name="znodes">The znodes, each before its children.</param>
/// <param name="progress">Receives the number of znodes sent so far.</param>
internal sealed class ZNodeContent(IReadOnlyList<WholeZNode> znodes, Action<int> progress) : HttpContent
{
    private const int ChunkBytes = 64 * 1024;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        var chunk = new ArrayBufferWriter<byte>();
        await using var json = new Utf8JsonWriter(chunk);
        for (int sent = 1; sent <= znodes.Count; sent++)
        {
            JsonSerializer.Serialize(json, ModelOf(znodes[sent - 1]), ApiJson.Default.ImportedZNode);
            json.Reset();
            chunk.Write("\n"u8);
            if (chunk.WrittenCount >= ChunkBytes || sent == znodes.Count)
            {
                await stream.WriteAsync(chunk.WrittenMemory, cancellationToken);
                chunk.ResetWrittenCount();
                progress(sent);
            }
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    private static ImportedZNode ModelOf(WholeZNode znode) =>
        new(
            znode.Path,
            znode.Data,
            ReferenceEquals(znode.Acl, AclEntry.Open)
                ? null
                : [.. znode.Acl.Select(entry => new ImportedAcl((int)entry.Permissions, entry.Scheme, entry.Id))],
            znode.Czxid.Value,
            znode.Mzxid.Value,
            znode.Pzxid.Value,
            znode.CtimeMs,
            znode.MtimeMs,
            znode.Version,
            znode.Aversion,
            znode.Owner,
            znode.ChildrenCreated
        );
}
