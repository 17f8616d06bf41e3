using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Reports the ACLs whose host no client can match, and the security znodes that cannot be read. Thread-safe.</summary>
internal sealed class AclProblems(SecurityFollower follower) : IProblemSource
{
    private const int NamedMax = 5;

    private static readonly ProblemKind InvalidHost = new("acl-host-invalid", SubjectKinds.Cluster, "These ACLs allow and deny nothing.")
    {
        HasNames = true,
    };

    private static readonly ProblemKind Unreadable = new(
        "access-znode-invalid",
        SubjectKinds.Cluster,
        "An invalid ACL or team denies all access. Invalid credentials, roles and quotas are ignored."
    )
    {
        HasNames = true,
    };

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            if (follower.State.Current.Acls.WithInvalidHost is [_, ..] acls)
            {
                yield return InvalidHost.Of(
                    "",
                    $"ACLs have a host that is not an IP address or a range: {List([.. acls.Select(AccessRequest.Describe)])}. "
                        + "Add them with the clients' addresses, and then remove these.",
                    "acls list"
                );
            }
            if (follower.State.Unreadable is [_, ..] paths)
            {
                yield return Unreadable.Of(
                    "",
                    $"Znodes contain invalid data: {List(paths)}. A znode super user can correct or delete them."
                );
            }
        }
    }

    // Sorted, so that all silos report the same problem.
    private static string List(IReadOnlyList<string> items) =>
        string.Join("; ", items.Order(StringComparer.Ordinal).Take(NamedMax))
        + (items.Count > NamedMax ? $"; and {items.Count - NamedMax} more" : "");
}
