using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Topics;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>
/// The registry's one writer, on the leader of its topic. Decides waiting commands in order and appends their records as one batch. The
/// leader epoch fences earlier writers, and this writer's own appends of unknown outcome. Thread-safe.
/// </summary>
internal sealed class SchemaWriter(SchemaTopic topic, SchemaLedger ledger, SchemaParser parser, IGrainFactory grains, TimeProvider time)
{
    /// <summary>Confluent's registry and Karapace elect their writer in this group.</summary>
    private const string OtherRegistries = "schema-registry";

    private const int BatchBytesMax = 512 * 1024;
    private const int ContractBytesMin = 64 * 1024;
    private const int WaitingMax = 4_096;

    // Its own lock, which also guards _isRunning.
    private readonly Queue<Waiting> _waiting = new();
    private readonly ChangeTickets _tickets = new(ChangeTickets.OfSubjects);
    private bool _isRunning;

    // Used only by the running loop. Null after an append of unknown outcome.
    private (TopicId? TopicId, LeaderEpoch Epoch)? _term;

    public Task<Outcome> WriteAsync(Command command)
    {
        var waiting = new Waiting(command, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_waiting)
        {
            if (_waiting.Count >= WaitingMax)
            {
                throw new RegistryException(RegistryError.Timeout, "Too many changes are waiting for the registry's writer. Retry later.");
            }
            if (!_tickets.TryPass(command.Subject, revokes: command is not Register))
            {
                throw new RegistryException(RegistryError.NoTicket, ChangeTickets.RefusalMessage);
            }
            _waiting.Enqueue(waiting);
            if (!_isRunning)
            {
                _isRunning = true;
                Task.Run(RunAsync).Ignore();
            }
        }
        return waiting.Done.Task;
    }

    private static RegistryException OtherWriter(string evidence) =>
        new(
            RegistryError.NotPermitted,
            $"The registry is read-only, because {evidence}. "
                + "Stop that registry or copy job, and then set the mode to READWRITE with PUT /mode."
        );

    private async Task RunAsync()
    {
        while (TakeWaiting() is { Count: > 0 } commands)
        {
            Waiting[] all = [.. commands];
            try
            {
                while (commands.Count > 0)
                {
                    try
                    {
                        await WriteBatchAsync(await PrepareAsync(), commands);
                    }
                    catch (RegistryException refusal) when (refusal.Error == RegistryError.SchemaTooLarge)
                    {
                        // The commands that are still queued were not in that batch.
                        Array.ForEach(all[..^commands.Count], waiting => waiting.Done.TrySetException(refusal));
                    }
                }
            }
            catch (Exception failure) when (failure.IsUnavailable())
            {
                var refusal = new RegistryException(
                    RegistryError.StoreFailed,
                    $"The registry's znodes are unavailable: {failure.Brief()} Retry later."
                );
                Array.ForEach(all, waiting => waiting.Done.TrySetException(refusal));
            }
#pragma warning disable CA1031 // Every failure goes to the callers.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                Array.ForEach(all, waiting => waiting.Done.TrySetException(failure));
            }
        }
    }

    private Queue<Waiting> TakeWaiting()
    {
        lock (_waiting)
        {
            var taken = new Queue<Waiting>(_waiting);
            _waiting.Clear();
            _isRunning = taken.Count > 0;
            return taken;
        }
    }

    // Returns the state at the end of the log, in an epoch that only this writer uses.
    private async Task<SchemaTopic.Position> PrepareAsync()
    {
        SchemaTopic.Position at = await topic.SyncAsync();
        PartitionDescription log = await topic.Leader.Describe();
        topic.Check(log.Error, log.Message);
        bool isNewTerm = _term != (at.TopicId, log.LeaderEpoch);
        if (isNewTerm || at.State.HasOtherWriter)
        {
            await CheckTopicAsync();
        }
        Offset end = log.LogEndOffset;
        if (isNewTerm)
        {
            await ledger.LoadAsync();
            TermReply term = await topic.Leader.BeginTerm();
            topic.Check(term.Error, term.Message);
            (_term, end) = ((at.TopicId, term.Epoch), term.EndOffset);
        }
        for (long since = time.GetTimestamp(); at.Next < end; at = await topic.SyncAsync())
        {
            topic.Check(
                time.GetElapsedTime(since).TotalSeconds < 5 ? ErrorCode.None : ErrorCode.NotEnoughReplicas,
                "Its replicas are lagging."
            );
            await Task.Delay(TimeSpan.FromMilliseconds(10), time);
        }
        return at with { State = ledger.Reserve(at.State) };
    }

    private async Task CheckTopicAsync()
    {
        TopicReply reply = await topic.Topic.Describe();
        topic.Check(reply.Error, reply.Message);
        if (
            reply.Topic!.Partitions.Count != 1
            || (reply.EffectiveConfigs ?? reply.Topic.Configs).GetValueOrDefault(TopicConfigs.CleanupPolicy) != "compact"
        )
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"The topic '{reply.Topic.Name}' needs one partition and cleanup.policy=compact, or schemas would be lost."
            );
        }
        GroupDescription group = await grains.GetGrain<IConsumerGroupGrain>(OtherRegistries).Describe();
        if (group is { ProtocolType: "sr", Members.Count: > 0 } && reply.Topic.Name == new SchemaOptions().Topic)
        {
            throw OtherWriter($"another registry is a member of the group '{OtherRegistries}'");
        }
        if (!reply.Topic.Configs.ContainsKey(TopicConfigs.CleanupPolicy))
        {
            // The policy is the brokers' default, which can change.
            reply = await TopicHandle.AlterConfigsAsync(
                grains,
                reply.Topic.Name,
                [new ConfigChange(TopicConfigs.CleanupPolicy, "compact")],
                validateOnly: false
            );
            topic.Check(reply.Error, reply.Message);
        }
    }

    // A refusal can depend on earlier commands of the batch, so it also waits for the append.
    private async Task WriteBatchAsync(SchemaTopic.Position at, Queue<Waiting> commands)
    {
        using var batch = new RecordBatchBuilder();
        List<Action> replies = [];
        (RegistryState state, long nowMs) = (at.State, time.GetUtcNow().ToUnixTimeMilliseconds());
        while (commands.TryPeek(out Waiting? waiting))
        {
            try
            {
                (Outcome outcome, RegistryState next, (byte[] Key, byte[]? Value)[] records) = Decide(waiting.Command, state, nowMs);
                if (
                    replies.Count > 0
                    && batch.SizeBytes + records.Sum(record => record.Key.Length + (record.Value?.Length ?? 0)) > BatchBytesMax
                )
                {
                    break;
                }
                foreach ((byte[] key, byte[]? value) in records)
                {
                    var mark = new RecordHeader(
                        SchemaTopic.WriterHeader,
                        SchemaTopic.MarkOf(at.TopicId!.Value, at.Next.Value + batch.RecordCount)
                    );
                    batch.Append(
                        nowMs,
                        key,
                        value,
                        waiting.Command.RetryId is { } id ? [mark, new RecordHeader(SchemaTopic.RetryHeader, id.ToByteArray())] : [mark]
                    );
                }
                state = next;
                replies.Add(() => waiting.Done.SetResult(outcome));
            }
#pragma warning disable CA1031 // One command's failure must not fail the others.
            catch (Exception refusal)
#pragma warning restore CA1031
            {
                replies.Add(() =>
                    waiting.Done.SetException(refusal is SchemaException ? RegistryException.InvalidSchema(refusal.Message) : refusal)
                );
            }
            commands.Dequeue();
        }
        if (batch.RecordCount > 0)
        {
            await AppendAsync(batch, at.Next);
        }
        await ledger.RecordAsync(at.TopicId!.Value, state);
        replies.ForEach(reply => reply());
    }

    private (Outcome, RegistryState, (byte[], byte[]?)[]) Decide(Command command, RegistryState state, long nowMs)
    {
        List<RegistryRecord> records = [];
        Outcome outcome = command.Decide(state, parser, records);
        if (command.RetryId is { } repeated && state.HasWritten(repeated))
        {
            return (outcome, state, []);
        }
        if (records.Count > 0 && state.HasOtherWriter && !(command is SetMode mode && mode.TakesOver()))
        {
            throw OtherWriter($"another registry wrote the last record of '{parser.Options.Topic}'");
        }
        RegistryState next = state.Copy();
        next.HasOtherWriter &= records.Count == 0;
        next.HasOwnRecords |= records.Count > 0;
        if (command.RetryId is { } id)
        {
            next.NoteWritten(id);
        }
        records.ForEach(record => next.Apply(record, nowMs));
        List<(byte[] Key, byte[]? Value)> encoded = [];
        foreach (RegistryRecord record in records)
        {
            encoded.AddRange(state.Spellings.GetValueOrDefault(record.Key, []).Select(key => (key, (byte[]?)null)));
            encoded.Add((record.EncodeKey(), record.EncodeValue()));
        }
        // Bounds metadata and rules too. Escaping can double a schema's text.
        long bytesMax = (2L * parser.Options.SchemaBytesMax) + ContractBytesMin;
        return command is Register or SetConfig && encoded.Exists(record => record.Value?.Length > bytesMax)
            ? throw new RegistryException(
                RegistryError.SchemaTooLarge,
                $"With its metadata and rules, the record exceeds {bytesMax} bytes. Raise StreamCoord:Schemas:SchemaBytesMax."
            )
            : (outcome, next, [.. encoded]);
    }

    private async Task AppendAsync(RecordBatchBuilder batch, Offset expected)
    {
        using RecordData data = batch.Build();
        (TopicId?, LeaderEpoch Epoch) term = _term!.Value;
        _term = null;
        AppendReply reply = await topic.Log.AppendAsync(data.Bytes, term.Epoch);
        _term = reply.Error is ErrorCode.None or ErrorCode.NotEnoughReplicas or ErrorCode.MessageTooLarge ? term : null;
        topic.Check(reply.Error, reply.Message);
        if (reply.BaseOffset != expected)
        {
            throw OtherWriter($"another registry is writing to '{parser.Options.Topic}'");
        }
    }

    private sealed record Waiting(Command Command, TaskCompletionSource<Outcome> Done);
}
