using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Describes a subtree, and deletes it in one transaction.</summary>
internal sealed class SubtreeResource(ZNodeRequests requests)
{
    private const int ZNodesMax = 50_000;

    public async Task<ZNodeSubtree> GetAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        return Summarize(await ListAsync(context, caller, path));
    }

    public async Task DeleteAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        if (path == "/")
        {
            throw new RequestException(ZNodeErrors.BadArguments("The root cannot be deleted. Give the subtree as 'path'."));
        }
        List<(string Path, ZNodeStat Stat)> znodes = await ListAsync(context, caller, path);
        if (HeldState.Find(context, "last_zxid") is { } seen && seen != Summarize(znodes).LastZxid)
        {
            throw Conditions.Outdated("Another client has just changed the subtree.");
        }
        // A znode that is changed or replaced from now on fails its check, and a new one fails the deletion of its parent.
        var multi = new MultiOperation([
            .. znodes.Select(znode => new CheckOperation(znode.Path, znode.Stat.Version) { Czxid = znode.Stat.Czxid }),
            .. znodes.Select(znode => new DeleteOperation(znode.Path)).Reverse(),
        ]);
        await requests.SendAsync(context, caller, multi);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    // A znode's pzxid is the last creation or deletion of a child.
    private static ZNodeSubtree Summarize(List<(string Path, ZNodeStat Stat)> znodes) =>
        new(
            znodes[0].Path,
            znodes.Count,
            znodes.Sum(znode => (long)Math.Max(0, znode.Stat.DataLength)),
            $"{znodes.Max(znode => znode.Stat.Mzxid > znode.Stat.Pzxid ? znode.Stat.Mzxid : znode.Stat.Pzxid)}"
        );

    // Parents come first.
    private async Task<List<(string Path, ZNodeStat Stat)>> ListAsync(HttpContext context, ZNodeCaller caller, string root)
    {
        await requests.SyncAsync(context.RequestAborted);
        List<(string Path, ZNodeStat Stat)> znodes = [];
        for (var waiting = new Queue<string>([root]); waiting.TryDequeue(out string? path); )
        {
            ZNodeReply reply = await requests.AskAsync(caller, new GetChildrenOperation(path));
            if (reply.Error == ZNodeError.NoNode && path != root)
            {
                continue;
            }
            ZNodeErrors.ThrowIfFailed(reply);
            znodes.Add((path, reply.Stat!.Value));
            if (znodes.Count + waiting.Count + reply.Names!.Count > ZNodesMax)
            {
                throw new RequestException(
                    ZNodeErrors.TooLarge($"{root} has more than {ZNodesMax} znodes. To delete it, use 'streamcoord znodes deleteall'.")
                );
            }
            foreach (string name in reply.Names)
            {
                waiting.Enqueue($"{path.TrimEnd('/')}/{name}");
            }
        }
        return znodes;
    }
}
