using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Security;

/// <summary>Creates the root znodes for ACLs, credentials and quotas, and detects roots that a client created instead. Stateless.</summary>
internal sealed class OwnedRoots(ServiceTree tree)
{
    /// <summary>What to do about a root that a client has created. It may hold an application's data.</summary>
    public const string Remedy =
        "If an application uses it, move the application to another path or a chroot, or to a new cluster whose "
        + "StreamCoord:ZNodes:ServiceRoot keeps the service's znodes apart. Delete the znode only if nothing needs it.";

    private const string ConfigRoot = TopicPaths.ConfigRoot;

    /// <summary>Restricts all access to the service and the super user.</summary>
    public static IReadOnlyList<AclEntry> Secret { get; } = [new(ZNodePermissions.None, "world", "anyone")];

    /// <summary>The ACL for a root and its descendants.</summary>
    public static IReadOnlyList<AclEntry> AclOf(OwnedRoot root) => root.IsSecret ? Secret : AclEntry.ReadOnly;

    /// <summary>The reads whose results <see cref="AreOurs"/> needs.</summary>
    public static IEnumerable<ReadOperation> Proof(OwnedRoot root) => [new GetDataOperation(root.Marker), new GetDataOperation(root.Path)];

    /// <summary>Whether the service created the root.</summary>
    public static bool AreOurs(ZNodeReply marker, ZNodeReply root) =>
        marker.IsOk && root.IsOk && marker.Stat!.Value.Czxid == root.Stat!.Value.Czxid;

    /// <summary>Creates the missing roots.</summary>
    /// <exception cref="TreeRefusedException">A client created a znode at a root's path, or the outcome is unknown.</exception>
    public async Task EnsureAsync(IEnumerable<OwnedRoot> roots)
    {
        foreach (OwnedRoot root in roots)
        {
            if (!await TryEnsureAsync(root))
            {
                throw new TreeRefusedException(
                    $"The znode {root.Path} was not created by the service, so its contents are ignored. {Remedy}"
                );
            }
        }
    }

    /// <summary>Creates a missing root; false when a znode with that name exists that the service has not created.</summary>
    /// <exception cref="TreeRefusedException">The outcome is not known.</exception>
    public async Task<bool> TryEnsureAsync(OwnedRoot root)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new MultiReadOperation([.. Proof(root)]));
        (ZNodeReply marker, ZNodeReply found) = (reply.Results![0], reply.Results[1]);
        if (!found.IsOk)
        {
            await CreateAsync(root, marker.IsOk);
            return true;
        }
        return AreOurs(marker, found);
    }

    private async Task CreateAsync(OwnedRoot root, bool hasMarker)
    {
        if (root.Path.StartsWith($"{ConfigRoot}/", StringComparison.Ordinal))
        {
            Require(await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(ConfigRoot, null, AclEntry.Open)));
        }
        Require(
            await tree.RequestAsync(
                ZNodeCaller.Service,
                new MultiOperation([
                    .. hasMarker ? [new DeleteOperation(root.Marker)] : Array.Empty<WriteOperation>(),
                    new CreateOperation(root.Marker, null, AclEntry.ReadOnly),
                    new CreateOperation(root.Path, null, AclOf(root)),
                    .. root.Below.Select(path => new CreateOperation(path, null, AclOf(root))),
                ])
            )
        );
    }

    private static void Require(ZNodeReply reply)
    {
        // Another silo may have created them first.
        if (!reply.IsOk && reply.Error != ZNodeError.NodeExists)
        {
            throw new TreeRefusedException($"The access control znodes could not be created: {reply.Error}: {reply.Message}");
        }
    }
}
