using System.Collections;
using System.Runtime.InteropServices;

namespace StreamCoord.Groups.Shares;

/// <summary>The unfinished records among 1,024 consecutive offsets. Not thread-safe.</summary>
internal sealed class SharePage(long number)
{
    /// <summary>Part of the stored format.</summary>
    public const int Offsets = 1_024;

    public long Number => number;

    /// <summary>Sorted by index.</summary>
    public List<ShareEntry> Entries { get; } = [];

    public long DeadlineMs { get; private set; }

    /// <summary>True from a change until <see cref="Summarize"/>.</summary>
    public bool IsTouched { get; set; }

    /// <summary>The indexes that have changed since the page was stored whole; null if it must be stored whole again.</summary>
    public BitArray? Changed { get; set; }

    /// <summary>The bytes that patches may still take before that.</summary>
    public int PatchBytesLeft { get; set; }

    public int Find(long offset) => CollectionsMarshal.AsSpan(Entries).BinarySearch(new Place((int)(offset % Offsets)));

    /// <summary>Drops finished records, and returns the states of the others as bits.</summary>
    public int Summarize()
    {
        Entries.RemoveAll(static entry => entry.State == ShareState.Finished);
        if (Entries.Count < Entries.Capacity / 4)
        {
            Entries.TrimExcess();
        }
        (int states, long deadlineMs) = (0, long.MaxValue);
        foreach (ref readonly ShareEntry entry in CollectionsMarshal.AsSpan(Entries))
        {
            (states, deadlineMs) = (states | (1 << (int)entry.State), Math.Min(deadlineMs, entry.DeadlineMs));
        }
        (DeadlineMs, IsTouched) = (deadlineMs, false);
        return states;
    }

    private readonly struct Place(int index) : IComparable<ShareEntry>
    {
        public int CompareTo(ShareEntry other) => index - other.Index;
    }
}
