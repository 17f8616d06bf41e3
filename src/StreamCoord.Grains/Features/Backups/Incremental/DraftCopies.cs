using System.Collections.Concurrent;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>All that the next backup can refer to: the last one's objects, and the new ones. Thread-safe.</summary>
internal sealed class DraftCopies(BackupCopies earlier)
{
    private int _hasChanged;

    public ConcurrentDictionary<string, LogCopy> Partitions { get; } = new(earlier.Partitions);

    public ConcurrentDictionary<string, StoredBytes[]> Files { get; } = new(earlier.Files);

    public void NoteChange() => Volatile.Write(ref _hasChanged, 1);

    /// <summary>Forgets the objects of a <see cref="ListedObject.Owner"/>, so that they are uploaded again.</summary>
    public void Forget(string owner)
    {
        _ = owner.StartsWith(ListedObject.FilePrefix, StringComparison.Ordinal)
            ? Files.TryRemove(owner[ListedObject.FilePrefix.Length..], out _)
            : Partitions.TryRemove(owner, out _);
        NoteChange();
    }

    /// <summary>Returns the copies if they have changed since the last call, or null.</summary>
    public BackupCopies? TakeIfChanged() =>
        Interlocked.Exchange(ref _hasChanged, 0) == 0
            ? null
            : BackupCopies.None(earlier.KeyId) with
            {
                Partitions = BackupCopies.Sorted(Partitions.ToArray()),
                Files = BackupCopies.Sorted(Files.ToArray()),
            };
}
