using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client.Producing;

/// <summary>
/// Decides what to send after a batch was refused for its conditions. The calls whose condition failed are left out, and the others are
/// sent again in order. A call that only conflicts with an earlier one of the batch starts a later part. Pure; not safe for concurrent use.
/// </summary>
/// <remarks>
/// A refused part is <i>in doubt</i> if an earlier attempt had no response, and its conditions may yet come true: that attempt can still
/// arrive and be accepted. The next part is then a strict subset with the same producer id and first sequence number, so the leader accepts
/// at most one of the two, and mistakes neither for a retry of the other. If no such part is accepted, the outcome is unknown.
/// </remarks>
internal sealed class SplitBatch
{
    private readonly TopicPartition _partition;
    private readonly List<RecordSlice> _records = [];
    private readonly List<Call> _calls = [];

    // The part to send, or in flight. Empty when every call has an outcome.
    private List<Call> _part;

    // The part in doubt, or null.
    private List<Call>? _doubted;

    // All calls before this index have an outcome.
    private int _firstOpen;

    /// <summary>Begins with the whole batch in flight.</summary>
    /// <param name="partition">The destination partition.</param>
    /// <param name="batch">The batch. It must not change.</param>
    /// <param name="conditionalCalls">The records of each conditional call, in order. Every other record is a call of its own.</param>
    public SplitBatch(TopicPartition partition, ReadOnlyMemory<byte> batch, IReadOnlyList<ConditionalCall> conditionalCalls)
    {
        _partition = partition;
#pragma warning disable CA2000 // Disposing the cursor would invalidate the records of a compressed batch.
        var cursor = new RecordCursor(batch, int.MaxValue);
#pragma warning restore CA2000
        while (cursor.MoveNext(out RecordSlice record))
        {
            _records.Add(record);
        }
        Invariant.Holds(cursor.Problem == BatchProblem.None);
        for (int start = 0, next = 0; start < _records.Count; start += _calls[^1].Count)
        {
            bool isConditional = next < conditionalCalls.Count && conditionalCalls[next].Start == start;
            _calls.Add(new Call(start, isConditional ? conditionalCalls[next++] : null));
        }
        _part = _calls;
    }

    /// <summary>Whether every call has an outcome.</summary>
    public bool IsSettled => _part.Count == 0;

    /// <summary>Whether the next part must be sent with the identity of the last one.</summary>
    public bool IsInDoubt => _doubted is not null;

    /// <summary>The outcome of each record. Requires <see cref="IsSettled"/>.</summary>
    public BatchOutcome ToOutcome() =>
        new(Offset.None, -1, null)
        {
            Records =
            [
                .. _calls.SelectMany(call =>
                    Enumerable
                        .Range(0, call.Count)
                        .Select(i =>
                            call.Outcome!.Failure is null ? call.Outcome with { BaseOffset = call.Outcome.OffsetOf(i) } : call.Outcome
                        )
                ),
            ],
        };

    /// <summary>Puts the next part into an empty batch.</summary>
    public void Fill(ProducerBatch batch)
    {
        batch.ConditionalCalls.Clear();
        foreach (Call call in _part)
        {
            if (call.Conditional is { } conditional)
            {
                batch.ConditionalCalls.Add(conditional with { Start = batch.RecordCount });
            }
            for (int i = call.Start; i < call.Start + call.Count; i++)
            {
                batch.AddCopy(_records[i]);
            }
        }
    }

    /// <summary>Takes the last part's outcome, and selects the next. Returns a failure to report to the identities, or null.</summary>
    public BatchFailure? Apply(BatchOutcome outcome)
    {
        BatchFailure? reported = null;
        if (outcome.Failure is not { } failure)
        {
            Accept(outcome);
        }
        else if (failure.Code == ErrorCode.OutOfOrderSequenceNumber && _doubted is not null && _part != _doubted)
        {
            // The late attempt took the sequence numbers. A retry of it returns its offsets.
            _part = _doubted;
            return null;
        }
        else
        {
            reported = outcome.Refusal is { } refusal && _part != _doubted ? Refuse(failure, refusal) : FailAll(failure);
        }
        _part = SelectPart();
        return reported;
    }

    private void Accept(BatchOutcome outcome)
    {
        int index = 0;
        foreach (Call call in _part)
        {
            call.Outcome = outcome with { BaseOffset = outcome.OffsetOf(index) };
            index += call.Count;
        }
        _doubted = null;
    }

    private BatchFailure? Refuse(BatchFailure failure, ConditionRefusal refusal)
    {
        bool isFinal = Blame(failure, refusal.Conflicts);
        BatchFailure? first = _part.Select(call => call.Outcome?.Failure).FirstOrDefault(blamed => blamed is not null);
        if (first is null && !_part.Exists(call => call.IsDeferred))
        {
            return FailAll(failure);
        }
        if (isFinal)
        {
            // The part in doubt has the same condition, so it cannot be accepted either.
            _doubted = null;
        }
        else if (failure.MayBeWritten)
        {
            if (_doubted is not null)
            {
                // A further part could have the sequence numbers of one of the two.
                return GiveUp(failure);
            }
            _doubted = _part;
        }
        return _doubted is not null && _doubted.TrueForAll(call => call.Outcome is not null) ? GiveUp(failure) : first;
    }

    // Returns true if the part can never be accepted, because the log has passed an offset that it expects, or is another topic's.
    private bool Blame(BatchFailure failure, IReadOnlyList<AppendConflict>? conflicts)
    {
        bool isFinal = false;
        int index = 0;
        int next = 0;
        foreach (Call call in _part)
        {
            call.IsDeferred = false;
            if (conflicts is null && call.Conditional is not null)
            {
                call.Outcome = BatchOutcome.Failed(failure with { MayBeWritten = false });
            }
            for (; next < conflicts?.Count && conflicts[next].RecordIndex < index + call.Count; next++)
            {
                AppendConflict conflict = conflicts[next];
                if (conflict.IsWithinBatch && index > 0)
                {
                    call.IsDeferred = true;
                    continue;
                }
                AppendCondition condition = ConditionOf(_records[call.Start]);
                call.Outcome = BatchOutcome.Failed(Describe(condition, conflict));
                isFinal |= conflict.IsOfAnotherTopic || (condition.Kind != ConditionKind.KeyAbsent && conflict.Current > condition.Offset);
            }
            index += call.Count;
        }
        return isFinal;
    }

    private BatchFailure FailAll(BatchFailure failure)
    {
        _part.ForEach(call => call.Outcome = BatchOutcome.Failed(failure));
        BatchOutcome unsent = BatchOutcome.Failed(failure with { MayBeWritten = false });
        _calls.ForEach(call => call.Outcome ??= unsent);
        return _doubted is null ? failure : GiveUp(failure);
    }

    private BatchFailure GiveUp(BatchFailure last)
    {
        BatchFailure unknown = last with
        {
            Code = last.FencedId is null ? ErrorCode.RequestTimedOut : last.Code,
            Message =
                $"{_partition} refused a retry, but an earlier attempt had no response and may still be written. "
                + $"Read the key to learn the outcome. The refusal: {last.Message}",
            MayBeWritten = true,
        };
        _doubted!.ForEach(call => call.Outcome = BatchOutcome.Failed(unknown));
        _doubted = null;
        return unknown;
    }

    // Consecutive deferred calls stay together, so that one request refuses all the losers of a race.
    private List<Call> SelectPart()
    {
        while (_firstOpen < _calls.Count && _calls[_firstOpen].Outcome is not null)
        {
            _firstOpen++;
        }
        List<Call> part = [];
        foreach (Call call in (_doubted ?? _calls.Skip(_firstOpen)).Where(call => call.Outcome is null))
        {
            if (call.IsDeferred && part is [.., { IsDeferred: false }])
            {
                break;
            }
            part.Add(call);
        }
        return part;
    }

    private BatchFailure Describe(AppendCondition condition, AppendConflict conflict)
    {
        Offset current = conflict.Current;
        var partition = new TopicPartition(_partition.Topic, conflict.Partition ?? _partition.Partition);
        string found =
            conflict.IsOfAnotherTopic ? "the topic was deleted and created again after the key was read"
            : condition.Kind == ConditionKind.NextOffset ? $"its next offset is {current}"
            : current == Offset.None ? "the key has no record there"
            : condition == AppendCondition.KeyOffset(current) ? "the record that was read is lost, and another one has its offset"
            : $"the key's last offset is {current}";
        return new BatchFailure(
            ErrorCode.PolicyViolation,
            $"The condition {condition} does not hold in partition {partition.Partition} of topic '{partition.Topic}': {found}. "
                + $"Nothing was written. Read the current state, and retry.",
            MayBeWritten: false
        )
        {
            Conflict = (partition, current),
        };
    }

    private static AppendCondition ConditionOf(in RecordSlice record)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (
                header.NameUtf8.SequenceEqual(AppendCondition.HeaderNameUtf8)
                && AppendCondition.TryParse(header.Value.Span, out AppendCondition condition)
            )
            {
                return condition;
            }
        }
        return AppendCondition.KeyAbsent;
    }

    /// <summary>Consecutive records that are written together or not at all.</summary>
    private sealed class Call(int start, ConditionalCall? conditional)
    {
        public int Start => start;

        public int Count => conditional?.Count ?? 1;

        public ConditionalCall? Conditional => conditional;

        /// <summary>Whether it conflicted with an earlier call of the part in which it was last sent.</summary>
        public bool IsDeferred { get; set; }

        /// <summary>Null while it has to be sent. A failure is provisional while the call is in doubt.</summary>
        public BatchOutcome? Outcome { get; set; }
    }
}
