using StreamCoord.Events;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Classifies and describes successful znode writes for the audit, without their data. Immutable.</summary>
internal sealed class ZNodeWrites(ServiceRoot root)
{
    // The znodes through which clients manage topics, configurations, users and ACLs.
    private static readonly string[] Managed =
    [
        "/admin/delete_topics/",
        "/config/topics/",
        "/config/groups/",
        "/config/brokers/",
        "/config/users/",
        "/config/clients/",
        "/config/ips/",
        "/kafka-acl",
        "/streamcoord/client-metrics/",
        "/streamcoord/delegation-tokens/",
    ];

    private readonly string[] _prefixes = [.. Managed.Select(root.ToAbsolute)];

    public static bool IsChange(WriteOperation operation) =>
        operation is MultiOperation multi ? multi.Operations.Any(IsChange) : PathOf(operation) is not null;

    public static IEnumerable<RecordedEvent> Describe(
        WriteOperation operation,
        ZNodeReply reply,
        Origin origin,
        Func<WriteOperation, bool> isWanted
    ) =>
        (operation is MultiOperation multi ? multi.Operations.Zip(reply.Results!) : [(operation, reply)])
            .Where(part => isWanted(part.First))
            .Select(part => Describe(part.First, part.Second) with { Origin = origin, Zxids = [reply.Zxid.Value, 1] });

    public bool IsAdministrative(WriteOperation operation)
    {
        if (operation is MultiOperation multi)
        {
            return multi.Operations.Any(IsAdministrative);
        }

        ReadOnlySpan<char> path = PathOf(operation);
        foreach (string prefix in _prefixes)
        {
            if (path.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }

    private static string? PathOf(WriteOperation operation) =>
        operation switch
        {
            SetDataOperation set => set.Path,
            CreateOperation create => create.Path,
            DeleteOperation delete => delete.Path,
            DeleteTreeOperation delete => delete.Path,
            SetAclOperation set => set.Path,
            _ => null,
        };

    private static RecordedEvent Describe(WriteOperation operation, ZNodeReply reply)
    {
        (string action, string? before, string? after) = operation switch
        {
            CreateOperation create => (create.MayExist ? "Created or kept" : "Created", null, null),
            SetDataOperation => ("Set the data of", $"version={reply.Stat?.Version - 1}", $"version={reply.Stat?.Version}"),
            SetAclOperation => ("Set the ACL of", $"aversion={reply.Stat?.Aversion - 1}", $"aversion={reply.Stat?.Aversion}"),
            DeleteTreeOperation => ("Recursively deleted", null, null),
            _ => ("Deleted", default(string), default(string)),
        };
        return new RecordedEvent(SubjectKinds.ZNode, reply.Path ?? PathOf(operation)!, action) { Before = before, After = after };
    }
}
