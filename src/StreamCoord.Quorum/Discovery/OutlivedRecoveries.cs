using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum.Discovery;

/// <summary>
/// An operator who requests a recovery gives up what the silos have at that time. Silos that run on another store afterwards have outlived
/// the request, which must not give up what they have acknowledged since. Pure.
/// </summary>
internal static class OutlivedRecoveries
{
    /// <summary>Returns a silo because of which this one must cancel its unfinished recovery, or null.</summary>
    public static Hello? FindRival(Hello self, Survey survey) =>
        survey.Peers.FirstOrDefault(peer =>
            self.IsRecovering
            && AreApart(self, peer)
            && (peer.ServedMs > self.RecoveryMs || peer is { IsRunning: true, IsRecovering: false })
        );

    /// <summary>Leaves out the silos whose unfinished recovery this one has outlived. They cancel it when they see this silo.</summary>
    public static Survey Ignore(Hello self, Survey survey)
    {
        StoreIdentity?[] outlived =
        [
            .. survey.Peers.Where(peer => peer.IsRecovering && HasOutlived(self, peer)).Select(peer => peer.Store),
        ];
        return survey with { Peers = [.. survey.Peers.Where(peer => !outlived.Contains(peer.Store))] };
    }

    /// <summary>Explains why this silo must not join a finished recovery, or returns null.</summary>
    public static string? FindRefusal(Hello self, Survey survey) =>
        survey.Peers.FirstOrDefault(peer =>
            !peer.IsRecovering && HasOutlived(self, peer) && peer.Store!.Generation > self.Store!.Generation
        )
            is { } other
            ? $"The cluster has two histories: {other} was recovered without this silo, which has run since that was requested. "
                + "To keep this silo's history, stop the recovered silos and give them empty data directories. "
                + $"To give it up, take {QuorumFile.Name} out of this silo's data directory. Then start this silo again."
            : null;

    private static bool HasOutlived(Hello silo, Hello recovered) => AreApart(silo, recovered) && silo.ServedMs > recovered.RecoveryMs;

    private static bool AreApart(Hello one, Hello other) =>
        one.Store is not null && other.Store is not null && one.Store != other.Store && !one.IsForeignTo(other);
}
