using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Lists, downloads and restores the earlier versions of a znode, under its ACLs.</summary>
internal sealed class HistoryResource(ITreeInspector tree, ZNodeRequests requests, TimeProvider time)
{
    private const int DataBytesMax = 16_384;

    public async Task<ZNodeHistory> ListAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        await requests.RequireReadableOrMissingAsync(caller, path);
        (IReadOnlyList<ZNodeRevision> revisions, bool isComplete) = await tree.ListRevisionsAsync(
            caller,
            path,
            SinceMs(context),
            context.RequestAborted
        );
        IReadOnlyDictionary<Zxid, Origin> authors = await tree.FindAuthorsAsync(
            context.AllowsCluster(AclOperation.Describe) ? revisions : []
        );
        List<ZNodeVersion> versions = [];
        foreach (ZNodeRevision revision in revisions)
        {
            versions.Add(
                new ZNodeVersion(
                    revision.Zxid.ToString(),
                    revision.TimestampMs,
                    JsonNamingPolicy.SnakeCaseLower.ConvertName(revision.Kind.ToString()),
                    revision.Version,
                    await ReadAsync(revision) is { } data ? Previews.Of(data.Span, DataBytesMax) : null,
                    authors.TryGetValue(revision.Zxid, out Origin? author) ? HttpOrigins.ToActor(author) : null
                )
            );
        }

        return new ZNodeHistory(versions, isComplete);
    }

    public async Task DownloadAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        ReadOnlyMemory<byte>? data = ZNodeParameters.ZxidOf(context, "zxid") is { } zxid
            ? await ReadAsync(await FindAsync(caller, path, zxid, context.RequestAborted))
            : (await requests.SendAsync(context, caller, new GetDataOperation(path))).Data;
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = data?.Length ?? 0;
        context.Response.Headers.ContentDisposition = "attachment; filename=\"znode.bin\"";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await context.Response.Body.WriteAsync(data.GetValueOrDefault(), context.RequestAborted);
    }

    public async Task RestoreAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        Zxid zxid = ZNodeParameters.ZxidOf(context, "zxid") ?? throw Invalid("Specify the zxid of the version to restore.");
        ZNodeRevision revision = await FindAsync(caller, path, zxid, context.RequestAborted);
        ReadOnlyMemory<byte>? data = await ReadAsync(revision);
        // A znode that had no owner must not become the caller's.
        AclEntry[] acl = [.. revision.LastAcl ?? [], AclEntry.NoOwner];
        WriteOperation write =
            RequestParameters.Query(context, "version") is not null
                ? new SetDataOperation(path, data, RequestParameters.Number(context, "version", 0, int.MinValue, int.MaxValue))
            : revision.IsEphemeral ? throw Invalid($"{path} was ephemeral, so only its client can create it again.")
            : revision.TtlMs is { } ttlMs ? new CreateOperation(path, data, acl, CreateMode.PersistentWithTtl, ttlMs)
            : new CreateOperation(path, data, acl, revision.IsContainer ? CreateMode.Container : CreateMode.Persistent);
        await requests.SendAsync(context, caller, write);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static RequestException Invalid(string message) => new(ZNodeErrors.BadArguments(message));

    private long SinceMs(HttpContext context) =>
        RequestParameters.OptionalTime(context, "since") ?? time.GetUtcNow().AddDays(-1).ToUnixTimeMilliseconds();

    private async Task<ZNodeRevision> FindAsync(ZNodeCaller caller, string path, Zxid zxid, CancellationToken stop)
    {
        await requests.RequireReadableOrMissingAsync(caller, path);
        return await tree.FindRevisionAsync(caller, path, zxid, stop) switch
        {
            null => throw new RequestException(GatewayErrors.Gone($"{path} has no retained version with zxid {zxid} that you may read.")),
            { Kind: RevisionKind.Deleted } => throw Invalid($"Transaction {zxid} deleted {path}. Choose an earlier version."),
            var revision => revision,
        };
    }

    private async Task<ReadOnlyMemory<byte>?> ReadAsync(ZNodeRevision revision)
    {
        try
        {
            return await tree.ReadDataAsync(revision) is { } data ? data : default(ReadOnlyMemory<byte>?);
        }
        catch (HistoryGoneException gone)
        {
            throw new RequestException(GatewayErrors.Gone(gone.Message));
        }
    }
}
