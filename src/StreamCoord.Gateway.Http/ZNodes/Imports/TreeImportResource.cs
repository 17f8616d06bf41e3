using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Memory;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Handles /v1/tree/import. Thread-safe.</summary>
internal sealed class TreeImportResource(
    ITreeImporter importer,
    ZNodeRequests requests,
    ZNodeOptions options,
    RequestMemory memory,
    ClusterIdentity cluster,
    IEventLog? events = null
)
{
    // For a znode's path and ACL.
    private const int MetadataBytesMax = 2 * 1024 * 1024;

    // A line, the call to the sequencer that is being filled, and the one in flight.
    private const int Buffers = 3;

    private const int AuditedSubtreesMax = 10;

    public async Task<ZNodeImportResult> PostAsync(HttpContext context)
    {
        if (ZNodeParameters.ZxidOf(context, "zxid") is not { } zxid || RequestParameters.OptionalNumber(context, "count") is not { } count)
        {
            throw new RequestException(ZNodeErrors.BadArguments("Give the source's newest 'zxid' and the 'count' of znodes in the body."));
        }
        bool isDryRun = ZNodeParameters.Flag(context, "dry_run");
        ZNodeCaller caller = await requests.CallerAsync(context);
        long lineBytesMax = (2L * options.DataBytesMax) + MetadataBytesMax;
        await memory.TakeOrRefuseAsync(Buffers * lineBytesMax, context.RequestAborted);
        CopyRefusedException refusal;
        try
        {
            IAsyncEnumerable<WholeZNode> znodes = ZNodeLines.ReadAsync(
                context.Request.BodyReader,
                count,
                lineBytesMax,
                context.RequestAborted
            );
            List<string> tops = [];
            ImportOutcome outcome = await importer.ImportAsync(caller, zxid, znodes.Select(znode => NoteTop(tops, znode)), isDryRun);
            if (!isDryRun)
            {
                events?.Changed("Imported znodes into", SubjectKinds.Cluster, cluster.ClusterId, after: $"znodes={outcome.Count}");
                tops.RemoveAll(outcome.Reserved.Contains);
                tops.ForEach(path => events?.Changed("Imported", SubjectKinds.ZNode, path));
            }
            return new ZNodeImportResult(outcome.Count, outcome.DataBytes, outcome.Reserved, outcome.Shared, outcome.Zxid.ToString());
        }
        catch (CopyRefusedException failure)
        {
            refusal = failure;
        }
        finally
        {
            memory.Return(Buffers * lineBytesMax);
        }
        // Most clients read the response only after they have sent everything.
        await context.Request.BodyReader.CopyToAsync(Stream.Null, context.RequestAborted);
        string effect = refusal.Error == ZNodeError.ConnectionLoss ? "Either all znodes were imported or none." : "Nothing was imported.";
        throw new RequestException(ZNodeErrors.Of(refusal.Error, $"{refusal.Message} {effect}"));
    }

    // Parents come before their children.
    private static WholeZNode NoteTop(List<string> tops, WholeZNode znode)
    {
        if (
            tops.Count < AuditedSubtreesMax
            && znode.Path != "/"
            && !tops.Exists(top => znode.Path.StartsWith($"{top}/", StringComparison.Ordinal))
        )
        {
            tops.Add(znode.Path);
        }
        return znode;
    }
}
