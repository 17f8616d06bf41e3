using StreamCoord.Grains.Cluster;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Transactions;

/// <summary>The coordinator's side of <see cref="TransactionVote"/>, in which a znode decides a transaction. Thread-safe.</summary>
internal sealed class TransactionVotes(ICoordination tree, ZNodeOptions options, IdSource newId)
{
    public const string ParentPath = "/streamcoord/votes";

    // Any client that knows a vote's path can vote, but clients cannot list the paths.
    private readonly string _parent = options.ServiceRoot.ToAbsolute(ParentPath);
    private static readonly AclEntry[] CreateOnly = [new(ZNodePermissions.Create, "world", "anyone")];

    private volatile bool _hasParent;

    /// <summary>Ensures that the parent znode exists and returns a new vote path, or null if the tree is unavailable.</summary>
    public async ValueTask<string?> PrepareAsync()
    {
        _hasParent =
            _hasParent
            || (
                await AskAsync(() => tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(_parent, null, CreateOnly, MayExist: true)))
            ).IsOk;
        return _hasParent ? $"{_parent}/{newId():N}" : null;
    }

    /// <summary>
    /// Closes the vote and returns its final outcome: true to commit, false to abort, null if the tree is unavailable. No vote means abort.
    /// </summary>
    public async Task<bool?> CloseAsync(string path)
    {
        ZNodeReply against = await AskAsync(() => tree.RequestAsync(ZNodeCaller.Service, TransactionVote.Against(path)));
        if (against.Error != ZNodeError.NodeExists)
        {
            return against.IsOk ? false : null;
        }
        ZNodeReply vote = await AskAsync(async () =>
        {
            await tree.SyncAsync();
            return await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        });
        return vote.IsOk ? TransactionVote.IsFor(vote.Data) : null;
    }

    /// <summary>Deletes a vote after its markers are written. Returns false if the tree is unavailable.</summary>
    public async Task<bool> TryForgetAsync(string path) =>
        (await AskAsync(() => tree.RequestAsync(ZNodeCaller.Service, new DeleteOperation(path)))).Error
            is ZNodeError.Ok
                or ZNodeError.NoNode;

    private static async Task<ZNodeReply> AskAsync(Func<Task<ZNodeReply>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return ZNodeReply.Refused(ZNodeError.ConnectionLoss, failure.Message);
        }
    }
}
