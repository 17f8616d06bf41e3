using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Teams;

/// <summary>Reads the teams from this silo's tree, with the version that a write can be made to depend on. Thread-safe.</summary>
internal sealed class TeamReader(ServiceTree tree)
{
    /// <summary>Why nothing is done that a team's limit might forbid.</summary>
    public const string Unreadable =
        $"The znode {TeamsNode.Path} contains invalid data, so the teams are unknown. A znode super user can correct or delete it.";

    // The last read, which saves parsing.
    private volatile StoredTeams _last = StoredTeams.None;

    /// <exception cref="TreeRefusedException">The znode could not be read.</exception>
    public async Task<StoredTeams> ReadAsync()
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(TeamsNode.Path));
        StoredTeams last = _last;
        return reply.Error == ZNodeError.NoNode ? StoredTeams.None
            : !reply.IsOk ? throw new TreeRefusedException($"{TeamsNode.Path} could not be read: {reply.Error}: {reply.Message}")
            : reply.Stat!.Value.Mzxid == last.Zxid ? last
            : _last = new(TeamsNode.TryRead(reply.Data.GetValueOrDefault().Span), ZNodeVersion.Of(reply.Stat), reply.Stat.Value.Mzxid);
    }

    /// <summary>Reads them with every change that has completed on any silo.</summary>
    public async Task<StoredTeams> ReadLatestAsync()
    {
        await tree.SyncAsync();
        return await ReadAsync();
    }
}

/// <summary>The znode of the teams.</summary>
/// <param name="Teams">Null if its data is invalid.</param>
/// <param name="Version">Its version.</param>
/// <param name="Zxid">The transaction that wrote it.</param>
internal sealed record StoredTeams(TeamSet? Teams, ZNodeVersion Version, Zxid Zxid)
{
    public static StoredTeams None { get; } = new(TeamSet.Empty, ZNodeVersion.Missing, Zxid.Zero);
}
