using System.Text;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Everything that a silo of commit 5e345a00 needs from this release, during a rolling upgrade or after going back. That commit has version
/// 1, but knows no version numbers. Once rolling upgrades start from a later release, delete this file and its calls. Stateless.
/// </summary>
/// <remarks>
/// These members of messages go with it: <see cref="Backups.IBackupNodeGrain.KeepMaintenanceAway"/>, which it calls until it has a silo's
/// manifest, <c>RecordedEvent.IsSaved</c>, and the ids 2 and 4 of <c>NodeHealth</c>.
/// </remarks>
internal static class PreviousRelease
{
    private const string Root = "/streamcoord/capabilities";

    // No earlier release has this one.
    private const string NewestCapability = "streamcoord-full-queues";

    // It uses each of these features only if every silo announces the name. Without the first, it would drop the majority rule.
    private static readonly string[] Capabilities =
    [
        "streamcoord-majority-commit",
        "streamcoord-key-index",
        "streamcoord-undo",
        "delegation-tokens",
        "streamcoord-encryption",
        "streams-groups",
        "streamcoord-mirror-kerberos-oauth",
        "streamcoord-job-handling",
        "streamcoord-consumer-redrive",
        "streamcoord-tables",
        "streamcoord-tables-2",
        "streamcoord-deferred-markers",
        NewestCapability,
    ];

    /// <summary>Adds its capabilities to this silo's manifest.</summary>
    public static void Announce(Dictionary<string, string> properties) => Array.ForEach(Capabilities, name => properties[name] = "true");

    /// <summary>Returns the version of a silo whose manifest has no number: 1 for that commit, and 0 for an earlier one.</summary>
    public static int VersionOf(IReadOnlyDictionary<string, string>? properties) =>
        properties?.ContainsKey(NewestCapability) == true ? 1 : 0;

    /// <summary>Returns the znodes without which it turns off undo, the guards, balancing and the majority rule.</summary>
    public static WriteOperation[] MarkNewCluster(string clusterId, bool isShared)
    {
        WriteOperation[] ofEvery = [Ensure("/streamcoord/undo-from-start"), Ensure("/streamcoord/guarded-from-start")];
        return !isShared
            ? ofEvery
            :
            [
                .. ofEvery,
                Ensure("/streamcoord/balanced-from-start", clusterId),
                Ensure("/streamcoord/majority-from-start"),
                Ensure(Root),
                .. Capabilities.Select(name => Ensure($"{Root}/{name}")),
            ];
    }

    /// <summary>Returns the writes after which it refuses to start.</summary>
    public static WriteOperation[] KeepOut() => RecordUse("streamcoord-version-2");

    /// <summary>
    /// Returns the writes, if any are missing, after which the release before it refuses to start. That one waited for such a record of
    /// each feature that it lacks. Still earlier releases do not read the records.
    /// </summary>
    public static async Task<WriteOperation[]> KeepItsPredecessorOutAsync(ServiceTree tree) =>
        (await tree.ListAsync($"{Root}/in-use")).Contains(NewestCapability) ? [] : RecordUse(NewestCapability);

    /// <summary>Corrects the principal in an app's login token. Its gateway writes a certificate's subject in a former spelling.</summary>
    public static string Respell(string principal) => DistinguishedNames.Respell(principal);

    // A silo refuses to start if it does not know a name in this folder, and prints the znode's text.
    private static WriteOperation[] RecordUse(string name) =>
        [
            Ensure(Root),
            Ensure($"{Root}/in-use"),
            Ensure($"{Root}/in-use/{name}", "It cannot be ended. Restore a backup from before the upgrade."),
        ];

    private static CreateOperation Ensure(string path, string text = "") =>
        new(path, Encoding.UTF8.GetBytes(text), AclEntry.ReadOnly, MayExist: true);
}
