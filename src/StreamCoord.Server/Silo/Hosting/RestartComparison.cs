using System.Globalization;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;
using StreamCoord.Quorum;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Raft;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Lets a restarted member continue without a silent voter only if no running voter finds a sign of <see cref="StaleCopies"/>. They must
/// decide before any of them votes, because the silent voter could not join them afterwards. Not thread-safe.
/// </summary>
internal sealed class RestartComparison(string dataDirectory, ILoggerFactory logging)
{
    // Read once, and only when the wait is over, so that a normal startup does not open the logs twice.
    private Task<IReadOnlyList<StoredLog>?>? _logs;

    /// <summary>Why the silos wait without a limit, or null.</summary>
    public string? Doubt { get; private set; }

    /// <summary>Takes one step. Returns what this silo tells the others.</summary>
    public async Task<Comparison?> AdvanceAsync(QuorumMember member, int self, IReadOnlyList<Hello> peers)
    {
        Doubt = null;
        if (member.Awaited is not [_, ..] silent)
        {
            return null;
        }
        if (!member.IsWaitOverdue)
        {
            return new Comparison();
        }
        // A voter that runs does not compare.
        Hello[] voters = [.. peers.Where(peer => peer.Comparison is not null && member.Members.HasVoter(peer.MemberId))];
        HashSet<int> running = FindRunning(member);
        bool mayHaveRunOn = silent.Any(voter => running.Contains(voter.Node));
        IReadOnlyList<StoredLog>? logs = voters.Length == 0 ? null : await (_logs ??= TryReadLogsAsync());
        // After a clean stop, the silo has left the ends of its logs with the others.
        string? own =
            mayHaveRunOn && running.Contains(self) && member.Behind is [var behind, ..]
                ? $"node {behind.Node} has missed changes of the quorum, so nothing confirms that the data of node {self} is current"
                : voters
                    .Select(peer => logs is null ? null : StaleCopies.FindMissing(self, logs, peer.Node, peer.Comparison!.Logs ?? []))
                    .FirstOrDefault(doubt => doubt is not null);
        bool isDone = voters.All(peer => peer.Comparison!.Logs is not null);
        Doubt = own ?? voters.Select(peer => peer.Comparison!.Doubt).FirstOrDefault(doubt => doubt is not null);
        if (Doubt is null && voters.All(peer => peer.Comparison!.IsDone))
        {
            member.TrustDisk();
        }
        return new Comparison(
            mayHaveRunOn ? StaleCopies.ListSettled(logs ?? [], LeadershipRows.All(member.Committed.State)) : [],
            isDone,
            own
        );
    }

    // The nodes that were running when this silo stopped, itself included unless it stopped cleanly.
    private static HashSet<int> FindRunning(QuorumMember member) =>
        [
            .. new QuorumMembershipTable(member)
                .LastKnown.Where(silo => silo.Status == SiloStatus.Active)
                .Select(silo => int.TryParse(silo.SiloName, NumberStyles.None, CultureInfo.InvariantCulture, out int node) ? node : -1),
        ];

    private async Task<IReadOnlyList<StoredLog>?> TryReadLogsAsync()
    {
        try
        {
            return await StoredLog.ReadAllAsync(dataDirectory, TimeProvider.System, logging, CancellationToken.None);
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            // The startup reports what is wrong with the logs.
            return null;
        }
    }
}
