using System.Runtime.CompilerServices;
using StreamCoord.Client.Calls;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Client;

/// <summary>
/// The dead letters that a queue has from one topic. Calls throw <see cref="StreamCoordException"/>. A change is not atomic, and can be
/// repeated after a failure. Safe for concurrent use.
/// </summary>
public sealed class DeadLetters
{
    private const int ProblemsMax = 20;

    private readonly string _topic;
    private readonly string _group;
    private readonly GrainCalls _calls;

    internal DeadLetters(string topic, string group, GrainCalls calls) => (_topic, _group, _calls) = (topic, group, calls);

    /// <summary>Lists the letters that were neither put back nor purged. They are read in pages, as the caller enumerates them.</summary>
    public async IAsyncEnumerable<DeadLetterRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        LetterTopicReply located = await LocateAsync(cancellationToken).ConfigureAwait(false);
        IDeadLetterGrain grain = FindGrain();
        foreach (TopicPartition partition in located.Partitions)
        {
            for (long? next = 0; next is { } from; )
            {
                // The data is not disposed, because the app may keep the records.
                JobList page = await _calls
                    .AskAsync(_ => grain.List(partition, from), reply => reply.Error, cancellationToken)
                    .ConfigureAwait(false);
                GrainCalls.Require(page.Error, page.Message);
                foreach (
                    DeadLetter letter in page.Read()
                        .Where(each => each.Record is not null)
                        .Select(each => new DeadLetter(each.Record!.Value))
                )
                {
                    if (letter.Group == _group && letter.Original?.Partition.Topic == _topic)
                    {
                        yield return new(partition, letter);
                    }
                }
                next = page.Next;
            }
        }
    }

    /// <summary>Turns the selected letters, or all, into jobs again.</summary>
    public Task<DeadLetterReport> RedriveAsync(
        Func<DeadLetterRecord, bool>? selects = null,
        CancellationToken cancellationToken = default
    ) => ChangeAsync(selects ?? (_ => true), (partition, offsets) => FindGrain().Redrive(partition, offsets, _topic), cancellationToken);

    /// <summary>Removes the selected letters.</summary>
    public Task<DeadLetterReport> PurgeAsync(Func<DeadLetterRecord, bool> selects, CancellationToken cancellationToken = default) =>
        ChangeAsync(selects, (partition, offsets) => FindGrain().Purge(partition, offsets), cancellationToken);

    /// <summary>
    /// Lets a silo give a consumer group's dead letter topic its ACLs before the first letter is in it. A refusal must not stop the
    /// consumer.
    /// </summary>
    internal async Task PrepareAsync(CancellationToken stop)
    {
        try
        {
            await LocateAsync(stop).ConfigureAwait(false);
        }
        catch (StreamCoordException refusal) when (!refusal.Code.IsRetriable())
        {
            // The group's coordinator tries again.
        }
    }

    private async Task<DeadLetterReport> ChangeAsync(
        Func<DeadLetterRecord, bool> selects,
        Func<TopicPartition, long[], Task<LetterChangeReply>> change,
        CancellationToken stop
    )
    {
        // The offsets must not be used in the next topic of that name.
        TopicId? topicId = (await LocateAsync(stop).ConfigureAwait(false)).TopicId;
        // All are selected first, so that a job which fails again at once does not go round forever.
        ILookup<TopicPartition, long> selected = await ReadAsync(stop)
            .Where(selects)
            .ToLookupAsync(letter => letter.Record.Partition, letter => letter.Record.Offset.Value, cancellationToken: stop)
            .ConfigureAwait(false);
        var report = new DeadLetterReport(0, 0, []);
        foreach (IGrouping<TopicPartition, long> partition in selected)
        {
            foreach (long[] offsets in partition.Chunk(IDeadLetterGrain.LettersMax))
            {
                LetterChangeReply reply = await _calls
                    .AskOnceAsync(_ => TopicHandle.CallAsync(topicId, () => change(partition.Key, offsets)), stop)
                    .ConfigureAwait(false);
                GrainCalls.Require(reply.Error, reply.Message);
                report = new(
                    report.Count + reply.Count,
                    report.Refused + offsets.Length - reply.Count,
                    [.. report.Problems.Concat(reply.Problems).Take(ProblemsMax)]
                );
            }
        }
        return report;
    }

    private async Task<LetterTopicReply> LocateAsync(CancellationToken stop)
    {
        LetterTopicReply located = await _calls.AskAsync(_ => FindGrain().Locate(), reply => reply.Error, stop).ConfigureAwait(false);
        GrainCalls.Require(located.Error, located.Message);
        return located;
    }

    private IDeadLetterGrain FindGrain() => _calls.Grains.GetGrain<IDeadLetterGrain>(_group);
}
