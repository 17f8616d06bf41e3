using System.Globalization;
using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>Reads a journal's events from the topic, and writes its pending ones. Used only on the grain's scheduler.</summary>
/// <remarks>
/// Every write has the condition that the last record that the journal has applied is still the key's last. Of several attempts, at most
/// one is therefore accepted, and the next read recognizes it by its event ids. A key without events has no partition yet. New keys are
/// placed by the option, not by the topic's partition count, so that all activations choose the same partition while that count changes.
/// </remarks>
internal sealed class JournalStore<TState, TEvent>(JournalProvider provider, Journal<TState, TEvent> journal, string key)
    where TState : class, new()
    where TEvent : class
{
    private readonly byte[] _key = Encoding.UTF8.GetBytes(key);
    private int _partition;

    // The key's last record in _partition that the journal reflects, or None.
    private Offset _last = Offset.None;

    // No event of the current versions is before this offset.
    private Offset _start = Offset.Zero;
    private int _writeBytesMax;

    private string Topic => provider.Options.Topic;

    /// <summary>The position of the last applied record.</summary>
    public (int Partition, Offset Last) Position => (_partition, _last);

    /// <summary>Creates or checks the topic. Must complete before any other call.</summary>
    public async Task OpenAsync() => _writeBytesMax = await provider.Topic.EnsureAsync();

    /// <exception cref="ArgumentException">The events do not fit one write.</exception>
    public void RequireFit(PendingEvent<TEvent>[] events)
    {
        long sizeBytes = events.Sum(pending => pending.SizeBytes + _key.Length);
        if (sizeBytes > _writeBytesMax)
        {
            throw new ArgumentException(
                $"The {events.Length} events of '{key}' need up to {sizeBytes} bytes, but one write to topic '{Topic}' is limited to "
                    + $"{_writeBytesMax}. Raise fewer or smaller events at once.",
                nameof(events)
            );
        }
    }

    /// <summary>Applies all records after the last applied one.</summary>
    public async Task ReadAsync()
    {
        if (journal.Version > 0)
        {
            await CatchUpAsync();
        }
        if (journal.Version == 0 && await LocateAsync())
        {
            await CatchUpAsync();
        }
        journal.Publish();
    }

    /// <summary>Writes and confirms the oldest pending events. Returns false if the key has a record that is not applied.</summary>
    public async Task<bool> TryWriteAsync()
    {
        List<OutgoingRecord> records = [];
        (int wholeCount, int version, long sizeBytes) = (0, journal.Version, 0);
        foreach (PendingEvent<TEvent> pending in journal.Pending)
        {
            if ((sizeBytes += pending.SizeBytes + _key.Length) > _writeBytesMax)
            {
                break;
            }
            version = pending.Event is null ? 0 : version + 1;
            records.Add(EventFormat.Write(pending, _key, _partition, version));
            wholeCount = pending.EndsCall ? records.Count : wholeCount;
        }
        AppendCondition condition = _last == Offset.None ? AppendCondition.KeyAbsent : AppendCondition.KeyOffset(_last);
        try
        {
            DeliveryReport report = await provider.Producer.ProduceAsync(Topic, records[..wholeCount], condition);
            for (int i = 0; i < wholeCount; i++)
            {
                journal.ConfirmNext();
                MoveTo(report.Offset + (i + 1 - wholeCount));
            }
        }
        catch (AppendConflictException)
        {
            return false;
        }
        journal.Publish();
        return true;
    }

    /// <summary>Reads the events that led from one confirmed version to another.</summary>
    public async Task<IReadOnlyList<TEvent>> ReadRangeAsync(int fromVersion, int toVersion)
    {
        List<TEvent> events = [];
        if (fromVersion < toVersion)
        {
            var query = new KeyQuery(_key) { From = _start, RecordsMax = toVersion };
            await foreach (ConsumedRecord record in provider.Client.Keys.ReadKeyAsync(Topic, query, _partition).Skip(fromVersion))
            {
                events.Add(record.Value is null ? throw Missing() : provider.Format.Read<TEvent>(record));
            }
        }
        return events.Count == toVersion - fromVersion ? events : throw Missing();
    }

    /// <summary>Creates the exception for a history that has lost records.</summary>
    public JournalException Missing() =>
        new($"Events of '{key}' are missing from topic '{Topic}'. Its records were deleted or compacted. Restore them from a backup.");

    // Selects the partition of a journal at version 0. Returns true if it has events to apply.
    private async Task<bool> LocateAsync()
    {
        IReadOnlyList<ConsumedRecord> found = await provider.Client.Keys.FindAsync(Topic, _key);
        int[] live = [.. found.Where(last => last.Value is not null).Select(last => last.Partition.Partition)];
        if (live.Length > 1)
        {
            throw new JournalException(
                $"The events of '{key}' are in the partitions {string.Join(", ", live)} of topic '{Topic}', so they have no order. "
                    + "Write a tombstone for the key to each wrong partition, and correct the writer's partitioner."
            );
        }
        int partition = live is [var only] ? only : Partitioner.ForKey(_key, provider.Options.PartitionCount);
        if (partition != _partition)
        {
            (_partition, _last, _start) = (partition, Offset.None, Offset.Zero);
        }
        // A cleared log is read too, because it may have a pending event whose response was lost.
        return found.Any(last => last.Partition.Partition == partition && last.Offset != _last);
    }

    private async Task CatchUpAsync()
    {
        // A problem does not matter if a later tombstone clears the log.
        JournalException? problem = null;
        var query = new KeyQuery(_key) { From = _last == Offset.None ? null : _last + 1 };
        await foreach (ConsumedRecord record in provider.Client.Keys.ReadKeyAsync(Topic, query, _partition))
        {
            if (problem is null || record.Value is null)
            {
                problem = TryApply(record);
            }
        }
        if (problem is not null)
        {
            throw problem;
        }
    }

    private JournalException? TryApply(in ConsumedRecord record)
    {
        if (journal.Pending.Count > 0 && journal.IsNext(record.HeaderText(EventHeaders.Id)))
        {
            journal.ConfirmNext();
        }
        else if (record.Value is null)
        {
            journal.ApplyForeign(null);
        }
        else if (
            int.TryParse(record.HeaderText(EventHeaders.Version), CultureInfo.InvariantCulture, out int stated)
            && stated > journal.Version + 1
        )
        {
            return Missing();
        }
        else
        {
            try
            {
                journal.ApplyForeign(provider.Format.Read<TEvent>(record));
            }
            catch (JournalException unreadable)
            {
                return unreadable;
            }
        }
        MoveTo(record.Offset);
        return null;
    }

    private void MoveTo(Offset applied) => (_last, _start) = (applied, journal.Version == 0 ? applied + 1 : _start);
}
