using StreamCoord.Grains.Cluster;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// The coordinator's side of <see cref="TransactionVote"/>, in which a znode decides a transaction. Each vote has a parent of its own, the
/// ballot, which is created before anyone knows its name and is deleted with the vote. A producer's multi that arrives after the
/// transaction has ended therefore fails. Thread-safe.
/// </summary>
internal sealed class TransactionVotes(ICoordination tree, ZNodeOptions options, IdSource newId)
{
    public const string ParentPath = "/streamcoord/votes";

    private const string InBallot = "/vote";

    // Removes the ballot of a coordinator that crashed before it recorded the name. A ballot that holds a vote does not expire.
    private const long BallotTtlMs = 24 * 60 * 60 * 1_000;
    private const long AbortTtlMs = 30 * BallotTtlMs;

    // Any client that knows a vote's path can vote, but clients cannot list the paths.
    private readonly string _parent = options.ServiceRoot.ToAbsolute(ParentPath);
    private static readonly AclEntry[] CreateOnly = [new(ZNodePermissions.Create, "world", "anyone")];

    private volatile bool _hasParent;

    /// <summary>Creates a ballot and returns the path of its vote, or null if the tree is unavailable.</summary>
    public async ValueTask<string?> PrepareAsync()
    {
        _hasParent = _hasParent || (await AskAsync(new CreateOperation(_parent, null, CreateOnly, MayExist: true))).IsOk;
        string ballot = $"{_parent}/{newId():N}";
        ZNodeReply created = await AskAsync(new CreateOperation(ballot, null, CreateOnly, CreateMode.PersistentWithTtl, BallotTtlMs));
        if (!created.IsOk)
        {
            _hasParent = false;
            return null;
        }
        return ballot + InBallot;
    }

    /// <summary>Deletes a ballot that no transaction uses.</summary>
    public Task DiscardAsync(string path) => BallotOf(path) is { } ballot ? AskAsync(new DeleteOperation(ballot)) : Task.CompletedTask;

    /// <summary>
    /// Closes the vote and returns its final outcome: true to commit, false to abort, null if the tree is unavailable. No vote means abort.
    /// </summary>
    public async Task<bool?> CloseAsync(string path)
    {
        ZNodeReply against = await AskAsync(TransactionVote.Against(path));
        if (against.Error != ZNodeError.NodeExists)
        {
            return against.Error is ZNodeError.Ok or ZNodeError.NoNode ? false : null;
        }
        ZNodeReply vote = await AskAsync(async () =>
        {
            await tree.SyncAsync();
            return await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        });
        return vote.IsOk ? TransactionVote.IsFor(vote.Data) : null;
    }

    /// <summary>Deletes a vote and its ballot after the markers are written. Returns false if the tree is unavailable.</summary>
    public async Task<bool> TryForgetAsync(string path, bool isCommit)
    {
        // Without a ballot, only the vote itself keeps out the multi of an aborted transaction. So it is replaced with one that expires.
        WriteOperation[] rest =
            BallotOf(path) is { } ballot ? [new DeleteOperation(ballot)]
            : isCommit ? []
            : [TransactionVote.Against(path) with { Mode = CreateMode.PersistentWithTtl, TtlMs = AbortTtlMs }];
        return (await AskAsync(new MultiOperation([new DeleteOperation(path), .. rest]))).Error is ZNodeError.Ok or ZNodeError.NoNode;
    }

    // Null for a vote without a ballot, which the stored state of an earlier release can name.
    private static string? BallotOf(string path) => path.EndsWith(InBallot, StringComparison.Ordinal) ? path[..^InBallot.Length] : null;

    private Task<ZNodeReply> AskAsync(WriteOperation write) => AskAsync(() => tree.RequestAsync(ZNodeCaller.Service, write));

    private static async Task<ZNodeReply> AskAsync(Func<Task<ZNodeReply>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return ZNodeReply.Refused(ZNodeError.ConnectionLoss, failure.Brief());
        }
    }
}
