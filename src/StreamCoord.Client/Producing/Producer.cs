using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Coordination;
using StreamCoord.Client.Diagnostics;
using StreamCoord.Client.Producing;
using StreamCoord.Client.Topics;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Client;

/// <summary>
/// Sends records to topics in batches, with retries and with sequence numbers that prevent duplicates. Created by
/// <see cref="StreamCoordClient.CreateProducer"/>.
/// </summary>
/// <remarks>
/// Owns its buffer and senders. Safe for concurrent use, except that only one caller may begin and end transactions. The records of a
/// partition have the order of their calls, awaited or not. <see cref="ProducerOptions.Acks"/> determines the durability of a delivered
/// record. Buffered records never use more than <see cref="ProducerOptions.BufferBytes"/>.
/// </remarks>
public sealed class Producer : IAsyncDisposable
{
    /// <summary>How much the sends that wait for the buffer may hold, as in librdkafka's queue, if the heap allows it.</summary>
    private const long WaitingBytesMax = 1L << 30;

    private readonly ProducerOptions _options;
    private readonly GrainCalls _calls;
    private readonly SenderContext _context;
    private readonly BufferBudget _budget;
    private readonly TransactionLine? _transactions;
    private readonly CancellationTokenSource _closing = new();

    // Only the server of a topic's line in _waiting writes its entry.
    private readonly ConcurrentDictionary<string, TopicWriter> _topics = new();
    private readonly SendQueue _waiting;
    private readonly StartedCalls _started = new();
    private volatile bool _isClosed;

    // Set before a commit waits for _started, and read after a call has joined that. So each call is either awaited or refused.
    private volatile bool _isCommitting;

    internal Producer(ProducerOptions options, GrainCalls calls, ILogger logger)
    {
        (_options, _calls) = (options, calls);
        _budget = new BufferBudget(options.BufferBytes);
        _waiting = new(
            Math.Max(
                2 * Math.Min(options.BufferBytes, WaitingBytesMax),
                Math.Min(WaitingBytesMax, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4)
            )
        );
        _transactions = options.TransactionalId is { } id ? new TransactionLine(calls, id, options.TransactionTimeoutMs) : null;
        _context = new SenderContext(
            options,
            calls,
            _budget,
            _transactions as IProducerIdentities ?? new IdempotentIdentities(calls, options.IsIdempotent),
            logger,
            _closing.Token
        );
    }

    /// <summary>How much of the buffer is free, in bytes.</summary>
    public long FreeBufferBytes => _budget.FreeBytes;

    /// <summary>
    /// Adds a record to the send buffer, after those of all earlier calls. Usually completes immediately, but waits if the buffer is full.
    /// The returned <see cref="Delivery"/> reports the result.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="record">The record. Its memory can be reused once the call completes.</param>
    /// <param name="cancellationToken">Cancels the wait for buffer space. The record is then not sent.</param>
    /// <exception cref="StreamCoordException">
    /// There is no such topic or partition, the record is too large, or there is no transaction open.
    /// </exception>
    /// <exception cref="DeliveryFailedException">The record has waited too long, or too many others are waiting.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    public ValueTask<Delivery> SendAsync(string topic, in OutgoingRecord record, CancellationToken cancellationToken = default)
    {
        // Another thread may commit between the check of the transaction and the batch.
        using StartedCalls.Call call = _transactions is null ? default : _started.Begin();
        return FindReady(topic, write: null, cancellationToken) is { } writer && TryTake(writer, record, out Delivery delivery) == 0
            ? new(delivery)
            : WaitInLineAsync(topic, record, write: null, cancellationToken);
    }

    /// <summary>Sends a record and waits for its delivery. Use <see cref="SendAsync"/> to have many records in flight.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="record">The record. Its memory must not change until the call completes.</param>
    /// <param name="cancellationToken">Cancels the wait. The record may still be delivered.</param>
    /// <exception cref="DeliveryFailedException">The record was not delivered, or the outcome is unknown.</exception>
    /// <exception cref="StreamCoordException">The producer did not accept the record.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<DeliveryReport> ProduceAsync(string topic, OutgoingRecord record, CancellationToken cancellationToken = default)
    {
        Delivery delivery = await SendAsync(topic, record, cancellationToken).ConfigureAwait(false);
        return await delivery.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes a record if a condition holds, and waits for its delivery. The topic needs <c>streamcoord.key.index=true</c>. The record does
    /// not linger. It shares a batch with those of concurrent callers, and a conflict fails no other call.
    /// </summary>
    /// <param name="topic">The topic. It is never created.</param>
    /// <param name="record">
    /// The record. Its memory must not change until the call completes. If the condition has an offset and the topic has several
    /// partitions, the record must name the partition of that offset.
    /// </param>
    /// <param name="condition">The condition.</param>
    /// <param name="cancellationToken">Cancels the wait. The record may still be written.</param>
    /// <exception cref="AppendConflictException">The condition does not hold. Nothing was written.</exception>
    /// <exception cref="DeliveryFailedException">Nothing was written for another reason, or the outcome is unknown.</exception>
    /// <exception cref="StreamCoordException">The topic has no key index, or the producer did not accept the write.</exception>
    /// <exception cref="ArgumentException">The key or the partition is missing, or does not match.</exception>
    /// <exception cref="InvalidOperationException">The producer is not idempotent.</exception>
    public ValueTask<DeliveryReport> ProduceAsync(
        string topic,
        OutgoingRecord record,
        AppendCondition condition,
        CancellationToken cancellationToken = default
    ) => ProduceIfAsync(topic, [record], condition, origin: null, cancellationToken);

    /// <summary>Writes a record if its key's last record still has an offset.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="record">The record. If the topic has several partitions, it must name the partition of the offset.</param>
    /// <param name="lastOffset">The offset of the last record that the caller saw; <see cref="Offset.None"/> if the key had none.</param>
    /// <param name="cancellationToken">Cancels the wait. The record may still be written.</param>
    /// <inheritdoc cref="ProduceAsync(string, OutgoingRecord, AppendCondition, CancellationToken)" path="/exception"/>
    public ValueTask<DeliveryReport> ProduceAsync(
        string topic,
        OutgoingRecord record,
        Offset lastOffset,
        CancellationToken cancellationToken = default
    ) =>
        ProduceAsync(
            topic,
            record,
            lastOffset == Offset.None ? AppendCondition.KeyAbsent : AppendCondition.KeyOffset(lastOffset),
            cancellationToken
        );

    /// <summary>Writes a record if the last one that the caller saw is still its key's last, and to that record's partition.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="record">The record.</param>
    /// <param name="lastSeen">The key's last record, as <see cref="StreamCoordClient.Keys"/> returned it; null if the key had none.</param>
    /// <param name="cancellationToken">Cancels the wait. The record may still be written.</param>
    /// <inheritdoc cref="ProduceAsync(string, OutgoingRecord, AppendCondition, CancellationToken)" path="/exception"/>
    public ValueTask<DeliveryReport> ProduceAsync(
        string topic,
        OutgoingRecord record,
        ConsumedRecord? lastSeen,
        CancellationToken cancellationToken = default
    ) => ProduceAsync(topic, [record], lastSeen, cancellationToken);

    /// <summary>Writes several records atomically, at consecutive offsets, if a condition holds before the first.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="records">
    /// Records of one partition and, unless the condition is <see cref="AppendCondition.NextOffset"/>, of one key. Together they must fit
    /// <see cref="ProducerOptions.RecordBytesMax"/> and the topic's <c>max.message.bytes</c>.
    /// </param>
    /// <param name="condition">The condition.</param>
    /// <param name="cancellationToken">Cancels the wait. The records may still be written.</param>
    /// <returns>The position of the last record.</returns>
    /// <inheritdoc cref="ProduceAsync(string, OutgoingRecord, AppendCondition, CancellationToken)" path="/exception"/>
    public ValueTask<DeliveryReport> ProduceAsync(
        string topic,
        IReadOnlyList<OutgoingRecord> records,
        AppendCondition condition,
        CancellationToken cancellationToken = default
    ) => ProduceIfAsync(topic, [.. records], condition, origin: null, cancellationToken);

    /// <summary>Writes several records of a key atomically, if the last one that the caller saw is still the key's last.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="records">The records. They go to the partition of <paramref name="lastSeen"/>.</param>
    /// <param name="lastSeen">The key's last record; null if the key had none.</param>
    /// <param name="cancellationToken">Cancels the wait. The records may still be written.</param>
    /// <returns>The position of the last record.</returns>
    /// <inheritdoc cref="ProduceAsync(string, OutgoingRecord, AppendCondition, CancellationToken)" path="/exception"/>
    public ValueTask<DeliveryReport> ProduceAsync(
        string topic,
        IReadOnlyList<OutgoingRecord> records,
        ConsumedRecord? lastSeen,
        CancellationToken cancellationToken = default
    )
    {
        OutgoingRecord[] own = [.. records];
        return ProduceIfAsync(topic, own, ConditionalWrite.Follow(topic, own, lastSeen), lastSeen?.TopicId, cancellationToken);
    }

    /// <summary>
    /// Sends the records of all earlier calls without lingering, also those that still wait for metadata or buffer space, and waits for
    /// their results. Failures are reported by the individual deliveries; this call does not throw them.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_started.WaitAsync() is { IsCompleted: false } started)
        {
            HurryAll();
            await started.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        await Task.WhenAll(AllSenders().Select(sender => sender.FlushAsync())).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Acquires the transactional id, which fences the previous producer and aborts its open transaction. Call it once, before reading the
    /// input of the first transaction. Otherwise <see cref="BeginTransactionAsync"/> calls it.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StreamCoordException">The coordinator rejected the request or did not respond in time.</exception>
    public Task InitTransactionsAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        return Transactions.InitAsync(cancellationToken);
    }

    /// <summary>Begins a transaction. It includes all records sent until it is committed or aborted.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StreamCoordException">A transaction is already open.</exception>
    /// <exception cref="ProducerFencedException">A newer producer with the same transactional id fenced this one.</exception>
    public async Task<ProducerTransaction> BeginTransactionAsync(CancellationToken cancellationToken = default)
    {
        if (Transactions.Stage == TransactionStage.New)
        {
            await InitTransactionsAsync(cancellationToken).ConfigureAwait(false);
        }
        ObjectDisposedException.ThrowIf(_isClosed, this);
        Transactions.Begin();
        return new ProducerTransaction(this);
    }

    /// <summary>
    /// Closes the producer: aborts an open transaction, sends buffered records and waits for them for up to
    /// <see cref="ProducerOptions.DeliveryTimeoutMs"/>.
    /// </summary>
    public async ValueTask DisposeAsync() => await CloseAsync(CancellationToken.None).ConfigureAwait(false);

    /// <summary>Closes the producer. Once the token is cancelled, what is left fails. Returns false if anything was left.</summary>
    internal async Task<bool> CloseAsync(CancellationToken patience)
    {
        if (_isClosed)
        {
            return true;
        }
        _isClosed = true;
        if (_transactions is { Stage: TransactionStage.Open })
        {
            await using ProducerTransaction open = new(this);
        }
        Task flushing = FlushAsync(CancellationToken.None);
        await flushing.WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isFlushed = flushing.IsCompleted;
        Abandon("The producer was closed before the record was sent.");
        await _closing.CancelAsync().ConfigureAwait(false);
        await flushing.ConfigureAwait(false);
        foreach (PartitionSender sender in AllSenders())
        {
            sender.Dispose();
        }
        (_context.Identities as IDisposable)?.Dispose();
        _closing.Dispose();
        return isFlushed;
    }

    internal async Task SendOffsetsAsync(
        ConsumerGroupMetadata group,
        IReadOnlyList<OffsetToCommit> offsets,
        CancellationToken cancellationToken
    )
    {
        if (offsets.Count > 0)
        {
            using StartedCalls.Call call = _started.Begin();
            RequireNoCommit();
            await Transactions.SendOffsetsAsync(group, offsets, cancellationToken).ConfigureAwait(false);
        }
    }

    internal Task CompleteAsync(QueueJob job, CancellationToken cancellationToken) => Transactions.CompleteAsync(job, cancellationToken);

    internal async Task CommitAsync(CancellationToken cancellationToken)
    {
        _isCommitting = true;
        try
        {
            if (Transactions.Stage == TransactionStage.Open)
            {
                await FlushAsync(cancellationToken).ConfigureAwait(false);
            }
            await Transactions.CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _isCommitting = false;
        }
    }

    internal async Task<ZNodeReply> CommitAsync(
        Func<MultiOperation, Task<ZNodeReply>> tree,
        IReadOnlyList<WriteOperation> operations,
        CancellationToken cancellationToken
    )
    {
        if (await LeaveToTreeAsync(cancellationToken).ConfigureAwait(false) is not { } vote)
        {
            return await tree(new MultiOperation(operations)).ConfigureAwait(false);
        }
        ZNodeReply reply = await tree(new MultiOperation([TransactionVote.For(vote), .. operations])).ConfigureAwait(false);
        // A retry after a lost response finds that the vote already exists, or that the coordinator has ended the transaction.
        bool isUnknown = ZNodeErrors.IsUnknown(reply.Error) || reply.Results is [{ Error: ZNodeError.NodeExists or ZNodeError.NoNode }, ..];
        bool? isFor = isUnknown ? null : reply.IsOk;
        bool isCommitted = await Transactions.EndAsVotedAsync(isFor, cancellationToken).ConfigureAwait(false);
        IReadOnlyList<ZNodeReply> results = isUnknown ? [] : [.. (reply.Results ?? []).Skip(1)];
        return isCommitted ? reply with { Error = ZNodeError.Ok, Results = results }
            : isFor is null
                ? ZNodeReply.Refused(
                    ZNodeError.RequestTimeout,
                    "The znode tree did not respond, and the transaction was aborted. Retry the transaction."
                )
            : reply with { Results = results };
    }

    internal async Task AbortAsync(CancellationToken cancellationToken)
    {
        if (Transactions.TryAbandon())
        {
            Abandon("The transaction was aborted.");
        }
        await FlushAsync(cancellationToken).ConfigureAwait(false);
        await Transactions.AbortAsync(cancellationToken).ConfigureAwait(false);
    }

    private TransactionLine Transactions =>
        _transactions
        ?? throw new InvalidOperationException(
            $"The producer is not transactional. "
                + $"Set {nameof(ProducerOptions)}.{nameof(ProducerOptions.TransactionalId)} to enable transactions."
        );

    private long NowMs => _calls.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private IEnumerable<PartitionSender> AllSenders() => _topics.Values.SelectMany(topic => topic.Senders);

    // Fails all records that are not in flight.
    private void Abandon(string reason)
    {
        var failure = new BatchFailure(ErrorCode.OperationNotAttempted, reason, MayBeWritten: false);
        _waiting.FailAll(failure);
        foreach (PartitionSender sender in AllSenders())
        {
            sender.Abandon(failure);
        }
    }

    private async Task<string?> LeaveToTreeAsync(CancellationToken cancellationToken)
    {
        _isCommitting = true;
        try
        {
            await FlushAsync(cancellationToken).ConfigureAwait(false);
            return await Transactions.LeaveToTreeAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _isCommitting = false;
        }
    }

    private void RequireNoCommit()
    {
        if (_isCommitting)
        {
            throw new StreamCoordException(
                ErrorCode.InvalidTxnState,
                $"The transaction of '{Transactions.TransactionalId}' is being committed. Wait for that call, and begin another."
            );
        }
    }

    // Ends the linger time without closing the batches: under memory pressure, many small batches would prolong the shortage.
    private void HurryAll()
    {
        foreach (PartitionSender sender in AllSenders())
        {
            sender.Hurry();
        }
    }

    // Returns the topic's writer if a send need not wait in line.
    private TopicWriter? FindReady(string topic, ConditionalWrite? write, CancellationToken cancellationToken) =>
        !cancellationToken.IsCancellationRequested
        && !_isCommitting
        && _topics.TryGetValue(topic, out TopicWriter? writer)
        && IsCurrent(writer, write)
        && !_waiting.Has(topic)
            ? _isClosed
                ? throw new ObjectDisposedException(GetType().FullName)
                : writer
            : null;

    // Returns 0 if the record was buffered; otherwise the number of bytes needed.
    private long TryTake(TopicWriter writer, in OutgoingRecord record, out Delivery delivery)
    {
        long creditBytes = 0;
        _transactions?.RequireOpen();
        RecordHeader[]? traced = ProducerTracing.Begin(writer.Name, record, out Activity? activity);
        using (activity)
        {
            ReadOnlySpan<RecordHeader> headers = traced ?? record.Headers.Span;
            long sizeBytes = RecordSize.Max(record, headers);
            RequireFit(sizeBytes, 1);
            long timestampMs = record.TimestampMs ?? NowMs;
            return writer.TryTake(record, timestampMs, headers, (int)sizeBytes, calledAt: null, ref creditBytes, out delivery);
        }
    }

    private long TryTake(WaitingSend send, ref long creditBytes, out Delivery delivery)
    {
        (TopicWriter writer, OutgoingRecord record) = (_topics[send.Topic], send.Record);
        _transactions?.RequireOpen();
        return send.Write is { } write
            ? writer.TryTake(write, send.CalledAt, ref creditBytes, out delivery)
            : writer.TryTake(
                record,
                record.TimestampMs!.Value,
                record.Headers.Span,
                (int)send.SizeBytes,
                send.CalledAt,
                ref creditBytes,
                out delivery
            );
    }

    private void RequireFit(long sizeBytes, int recordCount)
    {
        if (sizeBytes > _options.RecordBytesMax)
        {
            throw new StreamCoordException(
                ErrorCode.MessageTooLarge,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{RecordSize.Describe(sizeBytes, recordCount)}, but {nameof(ProducerOptions)}."
                        + $"{nameof(ProducerOptions.RecordBytesMax)} is {_options.RecordBytesMax}. Send smaller records or raise the limit."
                )
            );
        }
    }

    /// <summary>Takes ownership of the records. With an origin, the condition holds only in the topic that has this id.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal async ValueTask<DeliveryReport> ProduceIfAsync(
        string topic,
        OutgoingRecord[] records,
        AppendCondition condition,
        TopicId? origin,
        CancellationToken cancellationToken
    )
    {
        if (!_options.IsIdempotent)
        {
            throw new InvalidOperationException(
                $"A conditional write to topic '{topic}' needs an idempotent producer, because a retry would conflict with its own first "
                    + $"attempt. Set {nameof(ProducerOptions)}.{nameof(ProducerOptions.IsIdempotent)} to true and "
                    + $"{nameof(ProducerOptions.Acks)} to {nameof(RequiredAcks.All)}."
            );
        }
        var write = ConditionalWrite.Of(topic, records, condition, origin, NowMs);
        RequireFit(write.SizeBytes, records.Length);
        Delivery delivery = await SendIfAsync(topic, write, cancellationToken).ConfigureAwait(false);
        return await delivery.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private static bool IsCurrent(TopicWriter writer, ConditionalWrite? write) =>
        !writer.IsStale && (write is null || writer.IsReadyFor(write));

    private ValueTask<Delivery> SendIfAsync(string topic, ConditionalWrite write, CancellationToken cancellationToken)
    {
        using StartedCalls.Call call = _transactions is null ? default : _started.Begin();
        _transactions?.RequireOpen();
        long creditBytes = 0;
        return
            FindReady(topic, write, cancellationToken) is { } writer
            && writer.TryTake(write, calledAt: null, ref creditBytes, out Delivery delivery) == 0
            ? new(delivery)
            : WaitInLineAsync(topic, default, write, cancellationToken);
    }

    // Takes its place before it returns. Buffers the conditional write if there is one, and otherwise the record.
    private async ValueTask<Delivery> WaitInLineAsync(
        string topic,
        OutgoingRecord record,
        ConditionalWrite? write,
        CancellationToken cancellationToken
    )
    {
        using StartedCalls.Call call = _started.Begin();
        RequireNoCommit();
        ObjectDisposedException.ThrowIf(_isClosed, this);
        _transactions?.RequireOpen();
        cancellationToken.ThrowIfCancellationRequested();
        record = write is null ? ProducerTracing.Trace(topic, record) with { TimestampMs = record.TimestampMs ?? NowMs } : record;
        var send = new WaitingSend(
            topic,
            record,
            write,
            write?.SizeBytes ?? RecordSize.Max(record, record.Headers.Span),
            _calls.Time.GetTimestamp()
        );
        RequireFit(send.SizeBytes, 1);
        try
        {
            if (_waiting.Add(send))
            {
                Background.Run(() => ServeLineAsync(topic)).Ignore();
            }
            await ((Task)send.Task)
                .WaitAsync(TimeSpan.FromMilliseconds(_options.DeliveryTimeoutMs), _calls.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!send.Task.IsCompleted)
            {
                _waiting.Fail(send, obstacle =>
                    cancellationToken.IsCancellationRequested ? new OperationCanceledException(cancellationToken) : Expired(topic, obstacle)
                );
            }
            return await send.Task.ConfigureAwait(false);
        }
        // The caller may never await this call, and would commit without the record. It knows of a cancellation before its commit.
        catch (Exception failure) when (failure is not OperationCanceledException || _isCommitting)
        {
            _transactions?.Fail(failure);
            throw;
        }
    }

    private DeliveryFailedException Expired(string topic, Exception? obstacle) =>
        new(
            ErrorCode.RequestTimedOut,
            $"A record for topic '{topic}' was not sent within {_options.DeliveryTimeoutMs} ms. "
                + ((obstacle as StreamCoordException)?.Detail ?? "Check that a silo is reachable, and that it keeps up with the producer."),
            mayBeWritten: false,
            obstacle
        );

    private async Task ServeLineAsync(string topic)
    {
        var backoff = new Backoff(20, 1_000);
        SendQueue.Taker take = TryTake;
        long creditBytes = 0;
        while (_waiting.FindFirst(topic) is { } send)
        {
            try
            {
                if (
                    (!_topics.TryGetValue(topic, out TopicWriter? writer) || !IsCurrent(writer, send.Write))
                    && !await TryFindTopicAsync(topic, mayCreate: _options.CreatesTopics && send.Write is null).ConfigureAwait(false)
                )
                {
                    await backoff.WaitAsync(_calls.Time, _context.Closing).ConfigureAwait(false);
                    continue;
                }
                long neededBytes = _waiting.Offer(send, take, ref creditBytes);
                ReturnCredit();
                // Lingering batches hold the memory that this line or another needs.
                if (neededBytes > 0 || _budget.IsAwaited)
                {
                    HurryAll();
                }
                if (neededBytes > 0)
                {
                    await _budget.TakeAsync(neededBytes, _context.Closing).ConfigureAwait(false);
                    creditBytes = neededBytes;
                }
            }
#pragma warning disable CA1031 // The send's caller gets every failure.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                ReturnCredit();
                _waiting.Fail(send, _ => failure);
            }
        }
        ReturnCredit();

        void ReturnCredit()
        {
            if (creditBytes > 0)
            {
                _budget.Return(creditBytes);
                creditBytes = 0;
            }
        }
    }

    // Returns false if the cluster may respond later. Each send's own deadline ends its wait.
    private async Task<bool> TryFindTopicAsync(string topic, bool mayCreate)
    {
        TopicReply reply;
        try
        {
            reply = TopicName.Check(topic) is { } problem
                ? TopicReply.Refused(ErrorCode.InvalidTopicException, problem)
                : await _calls
                    .AskAsync(
                        grains =>
                            mayCreate
                                ? grains.GetGrain<ITopicGrain>(topic).DescribeOrCreate()
                                : grains.GetGrain<ITopicGrain>(topic).Describe(),
                        found => found.Error,
                        _context.Closing
                    )
                    .ConfigureAwait(false);
            GrainCalls.Require(
                reply.Error,
                reply.Error == ErrorCode.TopicAuthorizationFailed
                    ? $"A producer needs Write on topic '{topic}'. {reply.Message}"
                    : reply.Message
            );
        }
        catch (StreamCoordException failure) when (failure.IsRetriable)
        {
            _waiting.NoteObstacle(topic, failure);
            return false;
        }
        _waiting.NoteObstacle(topic, null);
        if (_topics.TryGetValue(topic, out TopicWriter? known))
        {
            known.Update(KnownTopic.Of(reply));
        }
        else
        {
            _topics[topic] = new TopicWriter(KnownTopic.Of(reply), _context, (uint)(_calls.NewId().GetHashCode() & int.MaxValue));
        }
        return true;
    }
}
