using StreamCoord.Partitions;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.FetchResponse.PartitionData;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>
/// A partition in a <see cref="FetchSet"/>. It is quiet if its last read found no records and nothing has changed since. Thread-safe.
/// </summary>
internal class FetchSlot(FetchSet owner) : IDisposable
{
    // The watch of the last read. Swapped atomically.
    private Watch? _watch;

    // Set before the watch is ended, and checked after one is stored.
    private volatile bool _isDisposed;

    private FetchSet Owner => owner;

    /// <summary>Returns the last read's answer if another read would repeat it.</summary>
    public PartitionAnswer? FindQuiet(FetchTarget target) => Volatile.Read(ref _watch)?.FindQuiet(target);

    /// <summary>Begins a read. Do not hold the owner's lock.</summary>
    public Watch? Begin(FetchTarget target, PartitionSignal? signal)
    {
        Watch? watch = signal is null ? null : new Watch(this, target, signal);
        Interlocked.Exchange(ref _watch, watch)?.End();
        if (_isDisposed)
        {
            watch?.End();
        }
        return watch;
    }

    /// <summary>Makes the next pass read the partition.</summary>
    public void Expire() => Volatile.Read(ref _watch)?.Expire();

    /// <summary>Do not hold the owner's lock.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        Interlocked.Exchange(ref _watch, null)?.End();
    }

    /// <summary>Lasts from before one read until the partition's next change.</summary>
    internal sealed class Watch : IPartitionWatcher
    {
        private readonly FetchSlot _slot;
        private readonly (long Offset, int Epoch) _position;
        private readonly LinkedListNode<IPartitionWatcher> _added;
        private volatile PartitionAnswer? _quiet;
        private volatile bool _isExpired;

        public Watch(FetchSlot slot, FetchTarget target, PartitionSignal signal)
        {
            (_slot, _position, Signal) = (slot, PositionOf(target), signal);
            _added = signal.Add(this);
        }

        public PartitionSignal Signal { get; }

        public PartitionAnswer? FindQuiet(FetchTarget target) => !_isExpired && _position == PositionOf(target) ? _quiet : null;

        public void KeepQuiet(PartitionAnswer answer) => _quiet = answer;

        public void Expire() => _isExpired = true;

        public void End() => Signal.Remove(_added);

        public TaskCompletionSource? NoteChange()
        {
            Expire();
            return _slot.Owner.NoteChange(_slot);
        }

        private static (long, int) PositionOf(FetchTarget target) => (target.Wanted.FetchOffset, target.Wanted.CurrentLeaderEpoch);
    }
}
