using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Writes a share partition's dead letters, and archives each record once its letter is durable. It retries without end. Each letter is its
/// own batch, so one that the topic refuses holds up no other. Called only by the grain.
/// </summary>
internal sealed partial class DeadLetterWriter(SharePartition core, ShareTerm term, ShareServices services, Action changed)
{
    /// <summary>How its <see cref="Problem"/> begins.</summary>
    public const string Failure = "Dead letters cannot be written:";

    private const int RoundLettersMax = 256;
    private const int RoundBytesMax = 4 * 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private bool _isRunning;

    // The topic in which the reader of the letters is known to have a start.
    private string? _started;

    // Where the next round begins.
    private long _from;

    /// <summary>The last failure, until all letters are written.</summary>
    public string? Problem { get; private set; }

    public void Start()
    {
        if (!_isRunning && core.IsArchiving && !term.HasEnded)
        {
            _isRunning = true;
            RunAsync().Ignore();
        }
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        while (core.IsArchiving && !term.HasEnded)
        {
            try
            {
                await WriteRoundAsync();
            }
#pragma warning disable CA1031 // No failure may lose a letter or end the retries.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (Problem is null && !term.HasEnded)
                {
                    LogFailed(services.Logger, term.GroupId, term.Partition.Named, failure.Message);
                }
                Problem = $"{Failure} {failure.Message}";
                await Task.Delay(RetryDelay, services.Time);
            }
            changed();
        }
        (Problem, _isRunning) = (null, false);
    }

    private async Task WriteRoundAsync()
    {
        IReadOnlyList<FailedRecord> failed = core.ListFailed(_from, RoundLettersMax) is [_, ..] later
            ? later
            : core.ListFailed(0, RoundLettersMax);
        // Stored first, so that a new leader does not deliver a record that has a letter.
        if (!await term.StoreAsync(core))
        {
            return;
        }
        if (term.Settings is { DeadLetterTopic: null, DropsFailed: true })
        {
            failed.ToList().ForEach(core.Drop);
            return;
        }
        if (term.Settings.DeadLetterTopic is not { } topic)
        {
            await services.DeadLetters.ProvideAsync(term.GroupId, term.Partition.Topic);
            return;
        }
        IPartitionGrain target = services.Grains.GetGrain<IPartitionGrain>(
            (await services.DeadLetters.FindAsync(term.GroupId, topic, term.Partition.Partition)).ToString()
        );
        await (
            term.Settings.CopiesRecords
                ? services.Acls.CloseCopyAsync(topic, [term.Partition.Topic], isNamedAfterGroup: topic == LetterTopics.Dead(term.GroupId))
                : Task.CompletedTask
        );
        await StartReaderAsync(topic);
        using var reader = new ShareReader(term, 64 * 1024);
        List<Task> appends = [];
        long sizeBytes = 0;
        try
        {
            foreach (FailedRecord record in failed.TakeWhile(_ => sizeBytes < RoundBytesMax))
            {
                _from = record.Offset + 1;
                bool exists = await reader.SeekAsync(record.Offset, IsolationLevel.ReadUncommitted) == record.Offset;
                RecordData letter = Compose(record, exists ? reader.Record : null);
                sizeBytes += letter.Bytes.Length;
                appends.Add(AppendAsync(target, record, letter));
            }
        }
        finally
        {
            await Task.WhenAll(appends);
        }
    }

    // The queue may have been given another topic since it was created. Without a start there, its letters would not be counted.
    private async Task StartReaderAsync(string topic)
    {
        string reader = ShareIds.LetterReaderOf(term.GroupId);
        if (_started != topic && services.Store.SettingsOf(reader).DelaysRetention)
        {
            GroupReply reply = await QueueSetup.StartAsync(services.Grains, reader, topic);
            ShareException.ThrowIfFailed(reply.Error, reply.Message);
            _started = topic;
        }
    }

    private async Task AppendAsync(IPartitionGrain target, FailedRecord record, RecordData letter)
    {
        AppendReply reply = await DeadLetterBatch.AppendAsync(target, letter);
        ShareException.ThrowIfFailed(reply.Error, reply.Error == ErrorCode.None ? null : $"Offset {record.Offset}: {reply.Message}");
        core.Archive(record);
    }

    private RecordData Compose(FailedRecord failed, RecordSlice? original)
    {
        RecordHeader[] facts =
        [
            Header("topic", term.Partition.Topic),
            Header("partition", term.Partition.Partition),
            Header("offset", failed.Offset),
            Header("group", term.GroupId),
            Header("delivery.count", failed.Deliveries),
            Header("message", failed.Reason),
        ];
        return original is not null && term.Settings.CopiesRecords
            ? DeadLetterBatch.Of(original, facts, services.Time.Read().NowMs)
            : DeadLetterBatch.Of(null, [.. facts, Header("timestamp", original?.TimestampMs)], services.Time.Read().NowMs);
    }

    private static RecordHeader Header(string name, object? value) =>
        new(QueueHeaders.DeadLetter + name, Encoding.UTF8.GetBytes(FormattableString.Invariant($"{value}")));

    [LoggerMessage(
        2651,
        LogLevel.Warning,
        "The dead letters of group '{GroupId}' in {Partition} cannot be written, and are kept: {Reason}"
    )]
    private static partial void LogFailed(ILogger logger, string groupId, TopicPartition partition, string reason);
}
