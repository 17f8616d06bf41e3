using System.Text.Json;
using Microsoft.Extensions.Logging;
using StreamCoord.Coordination.Acls;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Admits a subtree's owner, and the users whom an ACL on <see cref="AclResourceType.Subtree"/> allows. Thread-safe.</summary>
internal sealed partial class SubtreeGuard(
    AuthorizationOptions options,
    ZNodeOptions tree,
    Lazy<ISecurityStore> store,
    TimeProvider time,
    ILogger logger
) : ISubtreeGuard
{
    private const string TopicScheme = "change-topic";

    private static readonly (ZNodeError, string) Loading = (ZNodeError.ThrottledOp, "The ACLs are still loading. Try again.");

    private static readonly (ZNodePermissions Permission, AclOperation Operation)[] Operations =
    [
        (ZNodePermissions.Read, AclOperation.Read),
        (ZNodePermissions.Write, AclOperation.Write),
        (ZNodePermissions.Create, AclOperation.Create),
        (ZNodePermissions.Delete, AclOperation.Delete),
        (ZNodePermissions.Admin, AclOperation.Alter),
    ];

    private readonly RefusalLogThrottle _refusals = new(time);

    /// <summary>The caller that fills a change topic. A grant names it as <c>Topic:name</c>.</summary>
    public static ZNodeCaller CallerOf(string topic) => new(SessionId.None, [new AuthIdentity(TopicScheme, topic)]);

    /// <summary>Returns the arguments of the tool that grant a client one of the permissions.</summary>
    public string CommandFor(IReadOnlyList<AuthIdentity> identities, string subtree, ZNodePermissions wanted) =>
        $"acls add --principal {ProblemKind.Escape(PrincipalsOf(identities)[0])} "
        + $"--operation {AclWordOf(wanted)} --subtree {ProblemKind.Escape(subtree)}";

    /// <summary>Whether a top-level znode gets an owner when a user creates it.</summary>
    public bool CanBeOwned(string path) => PathUses.Of(path, tree.ServiceRoot) == PathUse.Free;

    /// <summary>Whether an ACL grants a client one of the permissions.</summary>
    public bool IsGranted(IReadOnlyList<AuthIdentity> identities, string subtree, ZNodePermissions wanted)
    {
        AclSet acls = store.Value.Current.Acls;
        IReadOnlySet<string> roles = ZNodePrincipals.RolesOf(new(SessionId.None, identities));
        string address = identities.FirstOrDefault(identity => identity.Scheme == AuthSchemes.Ip)?.Id ?? "unknown";
        return PrincipalsOf(identities)
            .Select(principal => acls.RequesterOf(principal, address, roles))
            .Any(requester =>
                OperationsOf(wanted)
                    .Any(operation => Authorizer.Allows(acls, options, requester, operation, AclResourceType.Subtree, subtree))
            );
    }

    /// <inheritdoc/>
    public string? FindCreator(ZNodeCaller caller, string path) =>
        !CanBeOwned(path) ? null
        : store.Value.Current.Acls.Teams.OfSubtree(path) is { } team ? team.Principal
        : Principal.TryParse(PrincipalsOf(caller.Identities)[0]) is { } user && user != Principal.Anonymous ? user.Name
        : null;

    /// <inheritdoc/>
    public (ZNodeError Error, string Message)? RefuseCreation(ZNodeCaller caller, string path) =>
        caller.Identities.Any(identity => identity.Scheme == AuthSchemes.Super) || !CanBeOwned(path) ? null
        : !store.Value.Loaded.IsCompletedSuccessfully ? Loading
        : store.Value.Current.Acls.Teams.OfSubtree(path) is { } team && !IsGranted(caller.Identities, path, ZNodePermissions.Create)
            ? Refuse(caller.Identities, team.Principal, path, ZNodePermissions.Create)
        : null;

    /// <inheritdoc/>
    public bool Admits(
        IReadOnlyList<AuthIdentity> identities,
        ReadOnlySpan<char> owner,
        ReadOnlySpan<char> subtree,
        ZNodePermissions wanted
    ) => PrincipalsOf(identities).Contains($"{Principal.UserType}:{owner}") || IsGranted(identities, subtree.ToString(), wanted);

    /// <inheritdoc/>
    public (ZNodeError Error, string Message) Refuse(
        IReadOnlyList<AuthIdentity> identities,
        string owner,
        string subtree,
        ZNodePermissions wanted
    )
    {
        if (!store.Value.Loaded.IsCompletedSuccessfully)
        {
            return Loading;
        }
        string named = owner.StartsWith(Role.Prefix, StringComparison.Ordinal) ? $"team {owner[Role.Prefix.Length..]}" : $"user {owner}";
        string message =
            $"The subtree {subtree} belongs to the {named}. "
            + $"To share it, an administrator runs: streamcoord {CommandFor(identities, subtree, wanted)}";
        if (_refusals.TryLog(out int suppressed))
        {
            LogRefused(logger, suppressed, message);
        }
        return (ZNodeError.NoAuth, message);
    }

    private static IEnumerable<AclOperation> OperationsOf(ZNodePermissions wanted) =>
        Operations.Where(each => wanted.HasFlag(each.Permission)).Select(each => each.Operation);

    private static string AclWordOf(ZNodePermissions wanted) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName($"{OperationsOf(wanted).First()}");

    private IReadOnlyList<string> PrincipalsOf(IReadOnlyList<AuthIdentity> identities) =>
        identities is [{ Scheme: TopicScheme } topic]
            ? [$"Topic:{topic.Id}"]
            : ZNodePrincipals.Of(new(SessionId.None, identities), options.PrincipalMapping);

    [LoggerMessage(2805, LogLevel.Warning, "A request for a znode was denied ({Suppressed} more were not logged). {Reason}")]
    private static partial void LogRefused(ILogger logger, int suppressed, string reason);
}
