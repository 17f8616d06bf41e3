using System.Collections.Immutable;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// The claims that a cluster has made on its stores. A copy of the cluster lacks the later ones, and so knows that they are not its own.
/// Immutable.
/// </summary>
/// <param name="Version">The number of writes so far. A new claim has at least the next number.</param>
/// <param name="NewestByRun">For each recent run of a silo, the number of its newest claim.</param>
public sealed record Claims(int Version, ImmutableDictionary<string, int> NewestByRun)
{
    private const int RunsMax = 256;

    /// <summary>No claim has been made.</summary>
    public static Claims None { get; } = new(0, ImmutableDictionary<string, int>.Empty);

    /// <summary>The newest claim that the tier has stored. A tier that lacks it is an older copy.</summary>
    public StoredClaim? Stored { get; init; }

    /// <summary>For each folder that has refused to delete older claims, the number of a stored claim that replaces them.</summary>
    public ImmutableDictionary<string, int> Replacing { get; init; } = ImmutableDictionary<string, int>.Empty;

    internal bool Contains(string run, int number) => number <= NewestByRun.GetValueOrDefault(run);

    // The number is above all that the folder has, also those of a cluster that was ahead of this one.
    internal Claims Add(string run, int listedMax)
    {
        int[] used = [Version, listedMax, Stored?.Number ?? 0, .. NewestByRun.Values, .. Replacing.Values];
        return this with
        {
            Version = Version + 1,
            NewestByRun = NewestByRun
                .SetItem(run, used.Max() + 1)
                .OrderByDescending(each => each.Value)
                .Take(RunsMax)
                .ToImmutableDictionary(),
        };
    }

    internal Claims NoteReplacing(string folder, int number) =>
        this with
        {
            Version = Version + 1,
            Replacing = Replacing.SetItem(folder, Math.Max(number, Replacing.GetValueOrDefault(folder))),
        };

    internal int FindStored(string folder) => Stored?.Folder == folder ? Stored.Number : 0;

    internal Claims NoteStored(string folder, int number) =>
        this with
        {
            Version = Version + 1,
            Stored = new(folder, Math.Max(number, FindStored(folder))),
        };
}

/// <summary>A claim that is known to have reached its folder.</summary>
public sealed record StoredClaim(string Folder, int Number);
