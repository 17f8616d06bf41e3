using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Looks for lost objects before a backup relies on them. A listing finds the missing ones. Damage shows only in a download, so each backup
/// checks the next share of them. Used once, by one caller.
/// </summary>
internal sealed class ObjectAudit(BackupObjects objects, BackupCopies copies)
{
    private const long CheckedBytesMin = 64 * 1024 * 1024;

    // A small object costs its requests.
    private const long ObjectCostMin = 256 * 1024;
    private const int DownloadsMax = 8;

    private static readonly TimeSpan Cycle = TimeSpan.FromDays(30);

    private readonly Dictionary<string, (ListedObject Object, string Damage)> _lost = [];

    /// <summary>What was found, each with its description.</summary>
    public IEnumerable<(ListedObject Object, string Damage)> Lost => _lost.Values;

    public async Task FindMissingAsync(IReadOnlySet<string> stored)
    {
        await foreach (ListedObject listed in ListedObject.ListAsync(objects, copies, (_, _) => true, Note))
        {
            if (!stored.Contains(listed.Key))
            {
                Note(listed, $"The object '{listed.Key}' is missing.");
            }
        }
    }

    /// <summary>Downloads the share of the objects that is due after a time. Returns where the next check continues.</summary>
    public async Task<CheckPosition?> CheckAsync(CheckPosition? from, TimeSpan elapsed, CancellationToken stop)
    {
        long budget = Math.Max(CheckedBytesMin, (long)(copies.SizeBytes * Math.Min(elapsed / Cycle, 1)));
        List<ListedObject> due = [];
        CheckPosition? next = null;
        await foreach (ListedObject listed in ListedObject.ListAsync(objects, copies, IsLeft, Note))
        {
            // The position within a file is not stored, so its parts are checked together.
            if (budget <= 0 && (listed.Entry is not null || listed.Owner != due[^1].Owner))
            {
                next = new(listed.Owner, listed.Entry?.From ?? 0);
                break;
            }
            due.Add(listed);
            budget -= listed.Entry?.Level > 0 ? 0 : Math.Max(ObjectCostMin, listed.SizeBytes);
        }
        foreach (ListedObject[] some in due.Chunk(DownloadsMax))
        {
            string?[] found = await Task.WhenAll(some.Select(each => each.FindDamageAsync(objects, isQuick: false, stop)));
            foreach ((ListedObject listed, string? damage) in some.Zip(found).Where(each => each.Second is not null))
            {
                Note(listed, damage!);
            }
        }
        return next;

        bool IsLeft(string owner, TierEntry? entry) =>
            from is null
            || (owner == from.Owner ? entry is null || entry.Next > from.Offset : string.CompareOrdinal(owner, from.Owner) > 0);
    }

    private void Note(ListedObject listed, string damage) => _lost[listed.Key] = (listed, damage);
}
