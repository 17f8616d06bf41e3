using System.Text;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Fixes the <see cref="ServiceRoot"/> when a cluster is created, and stops a silo that is configured with another one. Such a silo would
/// see no topics and no ACLs.
/// </summary>
/// <remarks>
/// The cluster's root is the one whose <see cref="TopicPaths.Records"/> znode is the oldest. The pointer only names a candidate, so znodes
/// that clients create later cannot change the result.
/// </remarks>
internal sealed class ServiceRootCheck(ICoordination tree, ZNodeOptions options)
{
    private ServiceRoot Configured => options.ServiceRoot;

    private CreateOperation CreatePointer => new(ServiceRoot.PointerPath, Encoding.UTF8.GetBytes(Configured.ToString()), AclEntry.ReadOnly);

    /// <summary>Creates the configured root in a new cluster, and verifies it in an existing one.</summary>
    /// <exception cref="CoordinationUnavailableException">The cluster has another root.</exception>
    public async Task EnsureAsync()
    {
        ServiceRoot stored = await FindStoredAsync() ?? await CreateAsync();
        if (stored != Configured)
        {
            throw new CoordinationUnavailableException(
                $"StreamCoord:ZNodes:ServiceRoot is '{Configured}', but this cluster was created with '{stored}'. Set it to '{stored}'."
            )
            {
                IsLasting = true,
            };
        }
        if (await ReadPointerAsync() != Configured)
        {
            // A client changed the pointer. If this repair fails, the next startup retries it.
            await RequestAsync(new DeleteOperation(ServiceRoot.PointerPath));
            if (Configured != ServiceRoot.Default)
            {
                await RequestAsync(CreatePointer);
            }
        }
    }

    // One transaction, so that of several silos that start at once exactly one decides.
    private async Task<ServiceRoot> CreateAsync()
    {
        string records = Configured.ToAbsolute(TopicPaths.Records);
        List<WriteOperation> operations =
        [
            new CheckMissingOperation(TopicPaths.Records),
            new CheckMissingOperation(ServiceRoot.PointerPath),
        ];
        for (int end = records.IndexOf('/', 1); end > 0; end = records.IndexOf('/', end + 1))
        {
            bool isBelowRoot = end > Configured.ToString().Length;
            operations.Add(new CreateOperation(records[..end], null, isBelowRoot ? AclEntry.ReadOnly : AclEntry.Open, MayExist: true));
        }
        operations.Add(new CreateOperation(records, null, AclEntry.ReadOnly));
        if (Configured != ServiceRoot.Default)
        {
            operations.Add(CreatePointer);
        }
        ZNodeReply reply = await RequestAsync(new MultiOperation(operations));
        return await FindStoredAsync() ?? throw new TreeRefusedException($"{records} could not be created: {reply.Error}: {reply.Message}");
    }

    private async Task<ServiceRoot?> FindStoredAsync()
    {
        (ServiceRoot Root, Zxid Created)? oldest = null;
        foreach (ServiceRoot candidate in new HashSet<ServiceRoot> { Configured, ServiceRoot.Default, await ReadPointerAsync() })
        {
            ZNodeReply reply = await RequestAsync(new ExistsOperation(candidate.ToAbsolute(TopicPaths.Records)));
            if (reply is { IsOk: true, Stat: { } stat } && (oldest is null || stat.Czxid < oldest.Value.Created))
            {
                oldest = (candidate, stat.Czxid);
            }
        }
        return oldest?.Root;
    }

    private async Task<ServiceRoot> ReadPointerAsync() =>
        ServiceRoot.FromPointer((await RequestAsync(new GetDataOperation(ServiceRoot.PointerPath))).Data);

    private Task<ZNodeReply> RequestAsync(ZNodeOperation operation) => tree.RequestAsync(ZNodeCaller.Service, operation);
}
