using Microsoft.Extensions.Logging;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Authorizes changes to <see cref="ServiceZNodes"/>: a change needs the same permission as the equivalent Kafka request. Runs in the
/// sequencer, so it covers writes from every protocol. One per silo; thread-safe.
/// </summary>
internal sealed partial class ServiceZNodeGuard(
    AuthorizationOptions options,
    ZNodeOptions tree,
    Lazy<ISecurityStore> store,
    TimeProvider time,
    ILogger<ServiceZNodeGuard> logger
) : IChangeGuard
{
    private const string UnknownAddress = "unknown";

    private static readonly ZNodeRight Reading = new(AclOperation.Describe, AclResourceType.Cluster);

    private readonly RefusalLogThrottle _refusals = new(time);

    /// <inheritdoc cref="IChangeGuard.Subtrees"/>
    public SubtreeGuard? Subtrees { get; } = options.HasSubtreeOwners ? new(options, tree, store, time, logger) : null;

    /// <inheritdoc/>
    ISubtreeGuard? IChangeGuard.Subtrees => Subtrees;

    /// <inheritdoc/>
    public (ZNodeError Error, string Message)? Check(ZNodeCaller caller, ZNodePermissions change, string path)
    {
        if (
            ServiceZNodes.ToTablePath(path, tree.ServiceRoot) is not { } tablePath
            || ServiceZNodes.Find(tablePath) is not { } node
            || node.RightFor(change) is not { } right
            || right == ZNodeRight.None
            || !(options.Enabled || (node.IsAlwaysGuarded && right == ZNodeRight.ServiceOnly))
            || IsSuper(caller)
        )
        {
            return null;
        }
        if (right != ZNodeRight.ServiceOnly && !store.Value.Loaded.IsCompletedSuccessfully)
        {
            return (ZNodeError.ThrottledOp, "The ACLs are still loading. Try again.");
        }
        IReadOnlyList<string> principals = ZNodePrincipals.Of(caller, options.PrincipalMapping);
        string address = AddressOf(caller);
        if (right != ZNodeRight.ServiceOnly && IsAllowed(caller, principals, right, node.ResourceOf(right, tablePath)))
        {
            return null;
        }
        if (_refusals.TryLog(out int suppressed))
        {
            LogRefused(logger, string.Join(", ", principals), address, change, path, right, suppressed);
        }
        return (
            ZNodeError.NoAuth,
            right == ZNodeRight.ServiceOnly
                ? $"{path} belongs to the service: users cannot change it."
                : $"Changing the service znode {path} needs the permission {right}, which no ACL grants to {string.Join(", ", principals)}."
        );
    }

    /// <inheritdoc/>
    public bool Hides(ZNodeCaller caller, ReadOnlySpan<char> path, bool isAsked = false) =>
        options.ProtectsMetadata
        && ServiceZNodes.IsConfidential(path, tree.ServiceRoot)
        && !IsSuper(caller)
        && !(
            store.Value.Loaded.IsCompletedSuccessfully
            && IsAllowed(caller, ZNodePrincipals.Of(caller, options.PrincipalMapping), Reading, AclPattern.ClusterName, isAsked)
        );

    private bool IsAllowed(ZNodeCaller caller, IReadOnlyList<string> principals, ZNodeRight right, string resource, bool isAsked = true)
    {
        AclSet acls = store.Value.Current.Acls;
        return principals
            .Select(principal => acls.RequesterOf(principal, AddressOf(caller), ZNodePrincipals.RolesOf(caller)))
            .Any(requester => Authorizer.Admits(acls, options, requester, right.Operation, right.ResourceType, resource, isAsked));
    }

    private static bool IsSuper(ZNodeCaller caller) => caller.Identities.Any(identity => identity.Scheme == "super");

    private static string AddressOf(ZNodeCaller caller) =>
        caller.Identities.FirstOrDefault(identity => identity.Scheme == "ip")?.Id ?? UnknownAddress;

    [LoggerMessage(
        2802,
        LogLevel.Warning,
        "{Users} at {Address} may not change the znode {Path} ({Change}): it needs {Right}. {Suppressed} more refusals were not logged."
    )]
    private static partial void LogRefused(
        ILogger logger,
        string users,
        string address,
        ZNodePermissions change,
        string path,
        ZNodeRight right,
        int suppressed
    );
}
