using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Browses the current znodes, under their ACLs.</summary>
internal sealed class TreeResource(ITreeInspector tree, ZNodeRequests requests)
{
    public const int MatchesMax = 10_000;
    private const int DataBytesDefault = 65_536;
    private const int DataBytesMax = 1_048_576;

    public async Task<ZNodeDetail> GetAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        ZNodeReply znode = await requests.SendAsync(context, caller, new GetDataOperation(path));
        ZNodeReply acl = await requests.SendAsync(context, caller, new GetAclOperation(path));
        return new ZNodeDetail(
            Summarize(path, znode.Stat!.Value),
            znode.Data is { } data
                ? Previews.Of(data.Span, RequestParameters.Number(context, "data_bytes", DataBytesDefault, 0, DataBytesMax))
                : null,
            ZNodeModels.StatOf(znode),
            [.. acl.Acl!.Select(AclText.Format)]
        );
    }

    public async Task<ZNodeAccess> GetPermissionsAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        IReadOnlyList<AclEntry> acl = ZNodeParameters.Acl(context)
            ?? throw new RequestException(ZNodeErrors.BadArguments("The access control list is missing: acl=scheme:id:permissions."));
        await requests.SendAsync(context, caller, new GetAclOperation(path));
        return new(AclText.LettersOf(tree.FindPermissions(caller, path, acl)));
    }

    public async Task<Page<ZNodeSummary>> ListChildrenAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        ZNodeReply children = await requests.SendAsync(context, caller, new GetChildrenOperation(path));
        return Summarize(context, caller, path.TrimEnd('/') + '/', children.Names!);
    }

    public async Task<Page<ZNodeSummary>> SearchAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        return Summarize(
            context,
            caller,
            "",
            await tree.SearchAsync(caller, path, ListQuery.Of(context).Filter, MatchesMax, context.RequestAborted)
        );
    }

    public async Task<Page<Watcher>> ListWatchersAsync(HttpContext context)
    {
        (ZNodeCaller caller, string path) = await requests.QueryAsync(context);
        await requests.RequireReadableOrMissingAsync(caller, path);
        return ListQuery
            .Of(context)
            .Apply(
                (await tree.ListWatchesAsync(path)).Select(watch => new Watcher(
                    watch.Session.ToString(),
                    watch.Address,
                    JsonNamingPolicy.SnakeCaseLower.ConvertName(watch.Kind.ToString())
                )),
                watcher => $"{watcher.Session} {watcher.Address}",
                ("session", watcher => watcher.Session)
            );
    }

    private static ZNodeSummary Summarize(string path, ZNodeStat stat) =>
        new(
            path,
            stat.DataLength,
            stat.ChildCount,
            stat.Version,
            stat.MtimeMs,
            stat.EphemeralOwner == SessionId.None ? null : stat.EphemeralOwner.ToString()
        );

    // A znode that the caller may list but not read has only its path.
    private Page<ZNodeSummary> Summarize(HttpContext context, ZNodeCaller caller, string prefix, IReadOnlyList<string> names)
    {
        Page<string> page = ListQuery.Of(context).Apply(names, name => name, ("path", name => name));
        return new Page<ZNodeSummary>(
            [.. page.Items.Select(name => Summarize(prefix + name, tree.FindStat(caller, prefix + name) ?? default))],
            page.Total
        );
    }
}
