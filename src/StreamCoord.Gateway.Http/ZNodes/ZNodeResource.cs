using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Reads, creates, updates and deletes a znode under /v1/znodes/{path}. Thread-safe.</summary>
internal sealed class ZNodeResource(ZNodeRequests requests, ZNodeWatchResource watches, ZNodeOptions options)
{
    private const string AclView = "acl";

    public Task GetAsync(HttpContext context)
    {
        string? view = HttpMethods.IsHead(context.Request.Method)
            ? ZNodeParameters.View(context, "children", AclView, "stat")
            : ZNodeParameters.View(context, "children", AclView, "stat", "watch");
        if (view != "watch")
        {
            RequireAbsent(context, "mode", "view=watch");
        }
        string path = requests.Path(context);
        return view switch
        {
            null => ReadAsync(context, path, new GetDataOperation(path)),
            "children" => ReadAsync(context, path, new GetChildrenOperation(path)),
            AclView => ReadAsync(context, path, new GetAclOperation(path)),
            "stat" => ReadAsync(context, path, new ExistsOperation(path)),
            _ => watches.GetAsync(context, path),
        };
    }

    public async Task CreateAsync(HttpContext context)
    {
        (CreateMode mode, long ttlMs) = ZNodeParameters.Mode(context);
        IReadOnlyList<AclEntry> acl = ZNodeParameters.Acl(context) ?? AclEntry.Open;

        // The tree appends the sequence number, so only the tree can validate a sequential znode's path.
        bool isSequential =
            mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential or CreateMode.PersistentSequentialWithTtl;
        string path = isSequential ? ZNodeAddress.PathOf(context) : await requests.PathToCreateAsync(context, acl);
        ZNodeCaller caller = await requests.CallerAsync(context);
        if (mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential && caller.Session == SessionId.None)
        {
            RequestException.Throw(
                ZNodeErrors.BadArguments("An ephemeral znode needs an owner session. Pass session=0x… with an id from POST /v1/sessions.")
            );
        }
        byte[] data = await ReadDataAsync(context);
        ZNodeReply reply = await requests.SendAsync(context, caller, new CreateOperation(path, data, acl, mode, ttlMs));
        string created = reply.Path ?? path;
        context.Response.Headers.Location = ZNodeAddress.Of(created);
        await AnswerAsync(context, StatusCodes.Status201Created, created, reply);
    }

    public async Task SetAsync(HttpContext context)
    {
        bool setsAcl = ZNodeParameters.View(context, AclView) is not null;
        if (!setsAcl)
        {
            RequireAbsent(context, "acl", "view=acl");
        }
        else if (context.Request.ContentLength > 0)
        {
            RequestException.Throw(ZNodeErrors.BadArguments("view=acl takes no body. Set the data in a request of its own."));
        }
        string path = requests.Path(context);
        int version = ZNodeParameters.ExpectedVersion(context);
        ZNodeCaller caller = await requests.CallerAsync(context);
        WriteOperation operation = setsAcl
            ? new SetAclOperation(
                path,
                ZNodeParameters.Acl(context)
                    ?? throw new RequestException(
                        ZNodeErrors.BadArguments("The new access control list is missing: acl=scheme:id:permissions.")
                    ),
                version
            )
            : new SetDataOperation(path, await ReadDataAsync(context), version);
        ZNodeReply reply = await requests.SendAsync(context, caller, operation);
        await AnswerAsync(context, StatusCodes.Status200OK, path, reply, isAcl: setsAcl);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        string path = requests.Path(context);
        int version = ZNodeParameters.ExpectedVersion(context);
        ZNodeCaller caller = await requests.CallerAsync(context);
        await requests.SendAsync(context, caller, new DeleteOperation(path, version));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task ReadAsync(HttpContext context, string path, ReadOperation operation)
    {
        ZNodeCaller caller = await requests.CallerAsync(context);
        await requests.AwaitStateAsync(context);
        ZNodeReply reply = await requests.SendAsync(context, caller, operation);
        SetETag(
            context,
            operation switch
            {
                GetAclOperation => reply.Stat?.Aversion,
                GetChildrenOperation => null,
                _ => reply.Stat?.Version,
            }
        );
        await (
            operation switch
            {
                GetDataOperation => JsonReply.WriteModelAsync(context, ZNodeModels.WithData(path, reply)),
                GetChildrenOperation => JsonReply.WriteModelAsync(
                    context,
                    new ZNodeChildren(ZNodeModels.NamesOf(reply), ZNodeModels.StatOf(reply))
                ),
                GetAclOperation => JsonReply.WriteModelAsync(
                    context,
                    new ZNodeAcl([.. reply.Acl!.Select(AclText.Format)], ZNodeModels.StatOf(reply))
                ),
                _ => JsonReply.WriteModelAsync(context, new ZNodeWithStat(path, ZNodeModels.StatOf(reply))),
            }
        );
    }

    private Task<byte[]> ReadDataAsync(HttpContext context)
    {
        int bytesMax = options.DataBytesMax;
        return ZNodeBody.ReadAsync(
            context,
            bytesMax,
            string.Create(
                CultureInfo.InvariantCulture,
                $"A znode's data must not exceed {bytesMax} bytes (StreamCoord:ZNodes:{nameof(ZNodeOptions.DataBytesMax)}). "
                    + $"Send less, or store the data elsewhere and keep a reference in the znode."
            )
        );
    }

    private static Task AnswerAsync(HttpContext context, int status, string path, ZNodeReply reply, bool isAcl = false)
    {
        SetETag(context, isAcl ? reply.Stat?.Aversion : reply.Stat?.Version);
        context.Response.StatusCode = status;
        return JsonReply.WriteModelAsync(context, new ZNodeWithStat(path, ZNodeModels.StatOf(reply)));
    }

    private static void SetETag(HttpContext context, int? version)
    {
        if (version is { } number)
        {
            context.Response.Headers.ETag = string.Create(CultureInfo.InvariantCulture, $"\"{number}\"");
        }
    }

    private static void RequireAbsent(HttpContext context, string name, string view)
    {
        if (context.Request.Query.ContainsKey(name))
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"The parameter {name} has an effect only with {view}. Add that, or omit it."));
        }
    }
}
