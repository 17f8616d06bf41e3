using StreamCoord.Clocks;
using StreamCoord.Groups.Storage;

namespace StreamCoord.Groups.Shares;

/// <summary>
/// Reads a share partition's pages, and decides how to store their changes. A full page has 10 KB, which is too much to write for each
/// acknowledgement. So a large page gets a patch, until its patches have cost as much as the page. Pure; not thread-safe.
/// </summary>
internal sealed class StoredPages(UnfinishedRecords records)
{
    private const int PatchedBytesMin = 512;

    // The patches of a partition that has become idle are merged into their pages after this time.
    private const int PatchLifeMs = 10_000;

    // The numbers of the pages that have a patch.
    private readonly HashSet<long> _patched = [];
    private bool _isMergeDue;

    /// <summary>When the patches should be merged into their pages, or <see cref="long.MaxValue"/>.</summary>
    public long MergeMs { get; private set; } = long.MaxValue;

    /// <summary>Lists the stored records in ascending order.</summary>
    public IEnumerable<(long Offset, ShareEntry Entry)> Load(IReadOnlyDictionary<long, byte[]?> pages, ClockReading now)
    {
        _patched.UnionWith(pages.Keys.Where(key => key >= SharePages.PatchNumbers).Select(key => key - SharePages.PatchNumbers));
        ScheduleMerge(now);
        return from number in pages.Keys.Select(key => key % SharePages.PatchNumbers).Distinct().Order()
            from entry in SharePages.Read(pages.GetValueOrDefault(number), pages.GetValueOrDefault(SharePages.PatchNumbers + number), now)
            select ((number * SharePage.Offsets) + entry.Index, entry);
    }

    /// <summary>Makes the next changes merge all patches.</summary>
    public void Merge() => (_isMergeDue, MergeMs) = (true, long.MaxValue);

    /// <summary>Returns the pages and patches to write, and null for those to delete.</summary>
    public Dictionary<long, byte[]?> TakeChanges(ClockReading now, bool mayPatch)
    {
        (bool patches, _isMergeDue) = (mayPatch && !_isMergeDue, false);
        Dictionary<long, byte[]?> changes = [];
        foreach (long number in patches ? records.TakeChanged() : [.. records.TakeChanged().Union(_patched)])
        {
            SharePage? page = records.FindPage(number);
            if (patches && page?.Changed is not null && SharePages.WritePatch(page, now) is var patch && patch.Length < page.PatchBytesLeft)
            {
                page.PatchBytesLeft -= patch.Length;
                changes[SharePages.PatchNumbers + number] = patch;
                _patched.Add(number);
                continue;
            }
            changes[number] = page is null ? null : WriteWhole(page, now);
            if (_patched.Remove(number))
            {
                changes[SharePages.PatchNumbers + number] = null;
            }
        }
        ScheduleMerge(now);
        return changes;
    }

    private static byte[] WriteWhole(SharePage page, ClockReading now)
    {
        byte[] bytes = SharePages.Write(page, now);
        (page.Changed, page.PatchBytesLeft) = (bytes.Length < PatchedBytesMin ? null : new(SharePage.Offsets), bytes.Length);
        return bytes;
    }

    private void ScheduleMerge(ClockReading now) =>
        MergeMs = _patched.Count == 0 ? long.MaxValue : Math.Min(MergeMs, now.SteadyMs + PatchLifeMs);
}
