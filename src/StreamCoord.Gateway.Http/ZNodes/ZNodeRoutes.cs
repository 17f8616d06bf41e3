using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Security;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>The routes of znodes, sessions, transactions, locks and the tree browser.</summary>
internal static class ZNodeRoutes
{
    private const string Json = "application/json";
    private const string ZNode = "/v1/znodes/{**path}";
    private const string Session = "/v1/sessions/{session}";
    private const string Browser = "Browsing znodes";

    private static readonly ClusterNeeds Describe = new(AclOperation.Describe);
    private static readonly ApiParameter Path = new("path", ParameterKind.Text, "The znode. Default: the root.");
    private static readonly ApiParameter Version = new("zxid", ParameterKind.Text, "The zxid of a version in the znode's history.");
    private static readonly ApiAnswer Committed = new(StatusCodes.Status204NoContent, null, "Committed.");

    /// <summary>The parameters that identify the caller of a znode request.</summary>
    private static readonly object[] Identity =
    [
        new ApiParameter("session", ParameterKind.Text, "Session id (0x…). Counts as a heartbeat."),
        new ApiParameter("X-Session-Password", ParameterKind.Header, "The session's password, in base64."),
        new ApiParameter("Authorization", ParameterKind.Header, "Basic credentials for the digest scheme."),
    ];

    public static void AddZNodeRoutes(this IServiceCollection services)
    {
        services.AddSingleton<ZNodeRequests>();
        services.AddSingleton<IOpenSubtrees, OpenSubtrees>();
        services.AddSingleton<IPrivateZNodes, PrivateZNodes>();
        services.AddSingleton<ZNodeResource>();
        services.AddSingleton<ZNodeWatchResource>();
        services.AddSingleton<ZNodeMultiResource>();
        services.AddSingleton<TransactionProducers>();
        services.AddSingleton<TransactionResource>();
        services.AddSingleton<SessionResource>();
        services.AddSingleton<LockHoldResource>();
        services.AddOnDemand<ClusterSessionResource>();
        services.AddOnDemand<LockResource>();
        services.AddOnDemand<TreeResource>();
        services.AddOnDemand<TreeImportResource>();
        services.AddOnDemand<HistoryResource>();
        services.AddOnDemand<NameResource>();
    }

    public static void MapZNodeRoutes(this IEndpointRouteBuilder routes)
    {
        MapZNodes(routes);
        MapTransactions(routes);
        MapSessions(routes);
        MapLocks(routes);
        MapSessionsAndLocks(routes);
        MapTree(routes);
        MapHistory(routes);
        MapImport(routes);
    }

    private static void MapZNodes(IEndpointRouteBuilder routes)
    {
        ZNodeResource znodes = routes.ServiceProvider.GetRequiredService<ZNodeResource>();
        ZNodeMultiResource multi = routes.ServiceProvider.GetRequiredService<ZNodeMultiResource>();
        object[] reading =
        [
            new ApiParameter(
                "view",
                ParameterKind.Text,
                "'stat', 'children', 'acl' or 'watch' (server-sent events). Default: data and Stat."
            ),
            new ApiParameter(
                "min_zxid",
                ParameterKind.Text,
                "Wait until this silo has applied the zxid, such as 0x100000002; 503 after 10 s."
            ),
            new ApiParameter("sync", ParameterKind.Flag, "'true': see all writes committed before the request."),
            .. Identity,
        ];
        var version = new ApiParameter("If-Match", ParameterKind.Header, "Expected version, such as \"3\". Default: any.");
        var acl = new ApiParameter(
            "acl",
            ParameterKind.Texts,
            "scheme:id:permissions (cdrwa), comma-separated or repeated. Default: world:anyone:cdrwa."
        );
        var data = new ApiBody(["application/octet-stream"], "Raw data of any content type.") { IsOptional = true };
        routes.Map(
            "GET",
            ZNode,
            znodes.GetAsync,
            "Znodes",
            "Read or watch a znode",
            [
                .. reading,
                new ApiParameter("mode", ParameterKind.Text, "With view=watch: 'data' (default), 'children' or 'recursive'."),
                new ApiParameter("Last-Event-ID", ParameterKind.Header, "With view=watch: the event id to resume after; 410 if too old."),
                new ApiAnswer(
                    StatusCodes.Status200OK,
                    Json,
                    "The znode. The ETag is its version, X-Zxid the last applied transaction."
                ).Of<ZNodeWithData>() with
                {
                    Views = [typeof(ZNodeWithStat), typeof(ZNodeChildren), typeof(ZNodeAcl)],
                },
            ]
        );
        routes.Map(
            "HEAD",
            ZNode,
            znodes.GetAsync,
            "Znodes",
            "Check that a znode exists",
            [.. reading, new ApiAnswer(StatusCodes.Status200OK, null, "It exists. The ETag is its version.")]
        );
        routes.Map(
            "POST",
            ZNode,
            znodes.CreateAsync,
            "Znodes",
            "Create a znode",
            [
                new ApiParameter(
                    "mode",
                    ParameterKind.Text,
                    "'persistent' (default), 'ephemeral', 'persistent_sequential', 'ephemeral_sequential', 'container', "
                        + "'ttl' or 'ttl_sequential'."
                ),
                new ApiParameter("ttl_ms", ParameterKind.Number, "For ttl modes: delete after this long unchanged and childless."),
                acl,
                .. Identity,
                data,
                new ApiAnswer(StatusCodes.Status201Created, Json, "Its path, also as Location, and its Stat.").Of<ZNodeWithStat>(),
            ]
        );
        routes.Map(
            "PUT",
            ZNode,
            znodes.SetAsync,
            "Znodes",
            "Set a znode's data or ACL",
            [
                new ApiParameter(
                    "view",
                    ParameterKind.Text,
                    "'acl': set the ACL from the acl parameter. No body; If-Match is the aversion."
                ),
                version,
                acl,
                .. Identity,
                data,
                new ApiAnswer(StatusCodes.Status200OK, Json, "The new Stat.").Of<ZNodeWithStat>(),
            ]
        );
        routes.Map(
            "DELETE",
            ZNode,
            znodes.DeleteAsync,
            "Znodes",
            "Delete a znode without children",
            [version, .. Identity, new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")]
        );
        routes.MapModel(
            "POST",
            "/v1/znodes:multi",
            multi.PostAsync,
            "Znodes",
            "Apply several changes atomically",
            [
                .. Identity,
                ApiBody.Of<MultiOps>("op is create, set, delete or check. mode, ttl_ms and acl are for create."),
                new ApiAnswer(StatusCodes.Status200OK, Json, "results: path and Stat per operation. An error lists each operation's code."),
            ]
        );
    }

    private static void MapTransactions(IEndpointRouteBuilder routes)
    {
        TransactionResource transactions = routes.ServiceProvider.GetRequiredService<TransactionResource>();
        routes.MapModel(
            "POST",
            Routes.Transactions,
            transactions.PostAsync,
            "Transactions",
            "Write records and change znodes atomically",
            [
                RecordTransfer.In,
                .. Identity,
                ApiBody.Of<TransactionBody>("Records are those of v3, and operations those of a multi."),
                new ApiAnswer(
                    StatusCodes.Status200OK,
                    Json,
                    "records (partitions and offsets) and results (one per operation). A rejected transaction changes nothing; "
                        + "read_committed consumers never see its records."
                ),
            ]
        );
    }

    private static void MapSessions(IEndpointRouteBuilder routes)
    {
        SessionResource sessions = routes.ServiceProvider.GetRequiredService<SessionResource>();
        ApiParameter password = Identity.OfType<ApiParameter>().Single(parameter => parameter.Name == "X-Session-Password");
        routes.MapModel(
            "POST",
            "/v1/sessions",
            sessions.OpenAsync,
            "Sessions",
            "Open a session",
            ApiBody.Of<SessionCreation>("The silo clamps the timeout. The default is 30000.") with
            {
                IsOptional = true,
            },
            new ApiAnswer(
                StatusCodes.Status201Created,
                Json,
                "Its id, also as Location, its password in base64 and the negotiated timeout."
            )
        );
        routes.MapModel(
            "GET",
            Session,
            sessions.GetAsync,
            "Sessions",
            "Describe a session and its ephemeral znodes",
            password,
            new ApiAnswer(StatusCodes.Status200OK, Json, "The session. Counts as a heartbeat.")
        );
        routes.MapModel(
            "PUT",
            Session,
            sessions.HeartbeatAsync,
            "Sessions",
            "Send a heartbeat",
            password,
            new ApiAnswer(StatusCodes.Status200OK, Json, "The session is alive.")
        );
        routes.Map(
            "DELETE",
            Session,
            sessions.CloseAsync,
            "Sessions",
            "Close a session and delete its ephemeral znodes",
            password,
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }

    private static void MapLocks(IEndpointRouteBuilder routes)
    {
        const string Lock = LockHoldResource.Prefix + "/{**path}";
        LockHoldResource locks = routes.ServiceProvider.GetRequiredService<LockHoldResource>();
        routes.MapModel(
            "POST",
            Lock,
            locks.AcquireAsync,
            "Locks",
            "Take a lock for a session",
            [
                new ApiParameter("wait_ms", ParameterKind.Number, "How long to wait for it: up to 30000, default 0."),
                .. Identity,
                new ApiAnswer(StatusCodes.Status200OK, Json, "The session holds it. 409 if another does."),
            ]
        );
        routes.Map(
            "DELETE",
            Lock,
            locks.ReleaseAsync,
            "Locks",
            "Release a lock, if the session holds it",
            [new ApiParameter("fencing_token", ParameterKind.Number, "Required: the token of the hold to end."), .. Identity, Committed]
        );
    }

    private static void MapSessionsAndLocks(IEndpointRouteBuilder routes)
    {
        object[] list = [Describe, .. ListQuery.Parameters];
        routes.MapQuery(
            "/v1/sessions",
            context => context.WithEvents<ClusterSessionResource>().ListAsync(context),
            Browser,
            "List the cluster's sessions",
            list
        );
        routes.MapQuery(
            "/v1/locks",
            context => context.WithEvents<LockResource>().ListAsync(context),
            Browser,
            "List locks with their holders and waiters",
            list
        );
        routes.Map(
            "POST",
            "/v1/sessions/{session}/expire",
            context => context.WithEvents<ClusterSessionResource>().ExpireAsync(context),
            Browser,
            "Expire another client's session",
            new ClusterNeeds(AclOperation.Alter),
            Committed
        );
    }

    private static void MapTree(IEndpointRouteBuilder routes)
    {
        object[] list = [Path, .. ListQuery.Parameters];
        routes.MapQuery(
            "/v1/names",
            context => context.WithEvents<NameResource>().ListAsync(context),
            Browser,
            "Find topics, groups, sessions and znodes by name",
            [.. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/tree/znode",
            context => context.WithEvents<TreeResource>().GetAsync(context),
            Browser,
            "Describe a znode",
            Path,
            new ApiParameter("data_bytes", ParameterKind.Number, "Bytes to return of the data: 0 to 1048576, default 65536.")
        );
        routes.MapQuery(
            "/v1/tree/children",
            context => context.WithEvents<TreeResource>().ListChildrenAsync(context),
            Browser,
            "List a znode's children",
            list
        );
        routes.MapQuery(
            "/v1/tree/search",
            context => context.WithEvents<TreeResource>().SearchAsync(context),
            Browser,
            "Find up to 10,000 paths below a znode",
            list
        );
        routes.MapQuery(
            "/v1/tree/watchers",
            context => context.WithEvents<TreeResource>().ListWatchersAsync(context),
            Browser,
            "List a znode's watchers",
            [Describe, .. list]
        );
    }

    private static void MapImport(IEndpointRouteBuilder routes) =>
        routes.MapModel(
            "POST",
            "/v1/tree/import",
            context => context.RequestServices.GetRequiredService<TreeImportResource>().PostAsync(context),
            Browser,
            "Import znodes with their versions, zxids and times: all or none",
            new ClusterNeeds(AclOperation.Alter),
            RequestLimits.StreamedBody.Instance,
            new ApiParameter("zxid", ParameterKind.Text, "The source's newest zxid. Required."),
            new ApiParameter("count", ParameterKind.Number, "The number of znodes in the body. Required."),
            new ApiParameter("dry_run", ParameterKind.Flag, "true to check without writing."),
            new ApiBody(
                ["application/x-ndjson"],
                "One znode per line, parents first: path, data in base64, acl as a list of permissions, scheme and id, and the numbers "
                    + "czxid, mzxid, pzxid, ctime, mtime, version, aversion, owner and children_created."
            )
        );

    private static void MapHistory(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/tree/subtree",
            context => context.Create<SubtreeResource>().GetAsync(context),
            Browser,
            "Count a subtree's znodes, up to 50,000, and get its last zxid",
            Path
        );
        routes.Map(
            "DELETE",
            "/v1/tree/subtree",
            context => context.Create<SubtreeResource>().DeleteAsync(context),
            Browser,
            "Delete a subtree of up to 50,000 znodes in one transaction",
            new CallerNeeded(),
            Path,
            Committed
        );
        routes.MapQuery(
            "/v1/tree/permissions",
            context => context.WithEvents<TreeResource>().GetPermissionsAsync(context),
            Browser,
            "Get the permissions that an ACL would give you on a znode",
            Path,
            new ApiParameter("acl", ParameterKind.Texts, "Entries of the form scheme:id:permissions, separated by commas.")
        );
        routes.MapQuery(
            "/v1/tree/history",
            context => context.WithEvents<HistoryResource>().ListAsync(context),
            Browser,
            "List the versions of a znode, also of a deleted one",
            Path,
            new ApiParameter("since", ParameterKind.Number, "Milliseconds since 1970. Default: 24 hours ago.")
        );
        routes.Map(
            "GET",
            "/v1/tree/data",
            context => context.WithEvents<HistoryResource>().DownloadAsync(context),
            Browser,
            "Download a znode's current or earlier data",
            new CallerNeeded(),
            Path,
            Version,
            new ApiAnswer(StatusCodes.Status200OK, "application/octet-stream", "The data.")
        );
        routes.Map(
            "POST",
            "/v1/tree/restore",
            context => context.WithEvents<HistoryResource>().RestoreAsync(context),
            Browser,
            "Restore an earlier version of a znode",
            new CallerNeeded(),
            Path,
            Version,
            new ApiParameter("version", ParameterKind.Number, "The expected current version. Omit it to recreate a deleted znode."),
            Committed
        );
    }
}
