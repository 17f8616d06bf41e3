using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// One command that waits for a mirror: sync, promote, failover or resync. Without names, it applies to all topics and the znodes. Used on
/// the grain's scheduler.
/// </summary>
internal sealed class MirrorMove(LiveMirror mirror, string[]? names, TimeProvider time, CancellationToken stop)
{
    private const string StateMayDiffer =
        " The state of a Kafka Streams application may not match its offsets, so it may count records twice or not at all. Reset it.";

    private static readonly TimeSpan PollDelay = TimeSpan.FromMilliseconds(50);

    // A source whose ends stay the same for this long counts as having no producers.
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(500);

    private bool _isDecided;
    private bool _hasGrown;
    private long? _sumOfEnds;
    private string? _problem;

    private IEnumerable<MirroredTopic> Topics => mirror.Store.Topics.Values.Where(topic => IsChosen(topic.Name));

    private IEnumerable<MirroredTopic> Followed =>
        Topics.Where(topic => topic.Step <= MirrorStep.Copying && mirror.FindObstacle(topic) is null);

    private IZNodeMirror? ZNodes => names is null ? mirror.ZNodes : null;

    /// <summary>What to tell the caller after a timeout.</summary>
    public string DescribeTimeout() =>
        (
            _isDecided
                ? "The change is stored, but has not finished. It continues in the background. "
                : "The mirror did not catch up in time, and nothing was promoted. "
        )
        + (
            (_isDecided ? null : _problem)
            ?? Topics
                .Select(mirror.FindProblem)
                .Concat(mirror.RoundProblems)
                .Append(ZNodes?.Status.Problem)
                .OfType<string>()
                .FirstOrDefault()
            ?? (
                _hasGrown && !_isDecided
                    ? "The source is still being written. Stop its producers, or accept the loss with 'streamcoord mirror failover'."
                    : "See the lag in 'streamcoord mirror status', and retry or raise --timeout."
            )
        )
        + (_isDecided || mirror.SourceProblem is null ? "" : " If the source is lost, use 'streamcoord mirror failover'.");

    public async Task SyncAsync() => _ = await CatchUpAsync(isForPromotion: false);

    public async Task PromoteAsync()
    {
        if (
            !mirror.Store.Mirror.IsPromoted
            && names?.All(name => mirror.Store.Topics.GetValueOrDefault(name)?.Step >= MirrorStep.Finishing) != true
        )
        {
            // Catching up can outlast the caller's timeout. Reading the ends before it lets the refusal say that the source is in use.
            _ = await ReadEndsAsync(isForPromotion: true);
            long position = await CatchUpAsync(isForPromotion: true);
            do
            {
                await Task.Delay(QuietTime, time, stop);
                (long before, position) = (position, await CatchUpAsync(isForPromotion: true));
                _hasGrown = position != before;
            } while (_hasGrown);
        }
        await MakeWritableAsync(warning: null);
    }

    public async Task FailOverAsync()
    {
        RequireKnown(mirror.Store.Topics.Keys);
        await mirror.RoundAsync();
        // Offsets that were held back for their records can be applied now. If that fails, consumers only read more again.
        _ = await mirror.Attempts.TryAsync(() => mirror.Turn.RunAsync(() => mirror.Groups.CopyAsync(mirror.Groups.Known)));
        string contact = mirror.ContactMs is { } ms
            ? $"The source last responded at {DateTimeOffset.FromUnixTimeMilliseconds(ms):u}."
            : "The source has not responded since this silo took over the mirror.";
        await MakeWritableAsync(topic =>
            $"Failed over with {(mirror.FindLag(topic) is { } lag ? $"a known lag of {lag}" : "an unknown lag")}. {contact} "
            + "Later records and commits may be missing, and a transaction may be committed in only some of its partitions."
            + (topic.Name.EndsWith("-changelog", StringComparison.Ordinal) ? StateMayDiffer : "")
        );
    }

    public async Task ResyncAsync()
    {
        SourceSurvey survey = await SurveyAsync();
        RequireKnown(survey.Names);
        // Nothing here is truncated or becomes read-only for a source that cannot be read.
        await (ZNodes?.RequireReadableAsync(mirror.Source, stop) ?? Task.CompletedTask);
        RemoteTopic[] chosen = Array.FindAll(survey.Topics, NeedsResync);
        if (Array.Find(chosen, mirror.Topics.IsRegistry) is { } registry)
        {
            await mirror.Registry.RequireSafeAsync(registry, survey.Names, stop);
        }
        List<string> problems = [];
        await mirror.Turn.RunAsync(async () =>
        {
            RequireCopying();
            problems = await mirror.Topics.TryEachAsync(chosen.Where(NeedsResync), topic =>
                mirror.Topics.BeginAsync(topic, MirrorStep.Truncating, survey)
            );
        });
        await (ZNodes?.ResyncAsync(mirror.Source, stop) ?? Task.CompletedTask);
        _isDecided = true;
        await AwaitRoundsAsync(() => Topics.All(topic => topic.Step != MirrorStep.Truncating));
        await mirror.SurveyAsync(stop);
        await mirror.RoundAsync();
        Refuse(problems.FirstOrDefault());
        Refuse(Topics.Where(topic => topic.Problem == TopicReplacement.Impossible).Select(mirror.FindObstacle).FirstOrDefault());
    }

    private static void Refuse(string? problem) =>
        MirrorException.ThrowIfFailed(problem is null ? ErrorCode.None : ErrorCode.PolicyViolation, problem);

    private static long Sum(Dictionary<TopicPartition, Offset> ends) => ends.Count + ends.Values.Sum(end => end.Value);

    private bool IsChosen(string topic) => names?.Contains(topic) ?? true;

    // A promoted topic is made read-only again only if it is named.
    private bool NeedsResync(RemoteTopic source) =>
        IsChosen(source.Name)
        && mirror.Store.Topics.GetValueOrDefault(source.Name) switch
        {
            null or { Step: MirrorStep.Stopped } => true,
            { Step: MirrorStep.Copying } topic => mirror.FindProblem(topic) is not null,
            { Step: MirrorStep.Promoted } => names is not null,
            _ => false,
        };

    private void RequireKnown(IEnumerable<string> known)
    {
        if (names?.Except(known).ToArray() is [_, ..] unknown)
        {
            throw new MirrorException(
                ErrorCode.UnknownTopicOrPartition,
                $"Mirror '{mirror.Store.Name}' does not copy {MirrorFindings.Quote(unknown)}. See 'streamcoord mirror status'."
            );
        }
    }

    private void RequireCopying() =>
        Refuse(
            mirror.IsCopying ? null
            : mirror.Store.Mirror.IsPromoted ? "The mirror is promoted. To follow the source again, delete it and create another."
            : "The mirror is paused. Run 'streamcoord mirror resume' first."
        );

    private async Task<SourceSurvey> SurveyAsync()
    {
        for (; ; await Task.Delay(QuietTime, time, stop))
        {
            RequireCopying();
            await mirror.SurveyAsync(stop);
            if ((_problem = mirror.SourceProblem ?? mirror.SurveyProblems.FirstOrDefault()) is null)
            {
                return mirror.Survey!;
            }
        }
    }

    private async Task<Dictionary<TopicPartition, Offset>> ReadEndsAsync(bool isForPromotion)
    {
        Dictionary<TopicPartition, Offset> ends = [];
        do
        {
            await Task.Delay(_problem is null ? TimeSpan.Zero : QuietTime, time, stop);
            await SurveyAsync();
            RequireKnown(mirror.Store.Topics.Keys);
            Refuse(isForPromotion && names is null ? mirror.TopicProblems.FirstOrDefault() : null);
            _problem = await mirror.Attempts.TryAsync(async () =>
                ends = await mirror.ReadEndsAsync(Followed.Select(topic => topic.Name), stop)
            );
        } while (_problem is not null);
        _hasGrown |= Sum(ends) > _sumOfEnds;
        _sumOfEnds = Sum(ends);
        return ends;
    }

    // Copies what the source has now. Returns a sum of its ends, which rises with every write.
    private async Task<long> CatchUpAsync(bool isForPromotion)
    {
        Dictionary<TopicPartition, Offset> ends = await ReadEndsAsync(isForPromotion);
        ILookup<string, KeyValuePair<TopicPartition, Offset>> wanted = ends.ToLookup(end => end.Key.Topic);
        await AwaitRoundsAsync(() =>
        {
            Refuse(isForPromotion ? Topics.Select(mirror.FindObstacle).OfType<string>().FirstOrDefault() : null);
            return Followed
                .SelectMany(topic => wanted[topic.Name])
                .All(end => mirror.Tasks.Find(end.Key) is { Step: MirrorStep.Copying, IsDone: true } report && report.End >= end.Value);
        });
        long znodes = ZNodes is null ? 0 : await ZNodes.SyncAsync(mirror.Source, stop);
        // Now the groups' offsets are no longer held back.
        await SurveyAsync();
        return Sum(ends) + znodes;
    }

    private async Task MakeWritableAsync(Func<MirroredTopic, string>? warning)
    {
        await mirror.Turn.RunAsync(async () =>
        {
            await (mirror.Store.Mirror.IsPromoted || warning is null ? Task.CompletedTask : mirror.GiveUpSourceAsync());
            stop.ThrowIfCancellationRequested();
            await (names is null ? mirror.Store.SaveAsync(mirror.Store.Mirror with { IsPromoted = true }) : Task.CompletedTask);
            _isDecided = true;
            List<string> problems = await mirror.Attempts.TryEachAsync(
                Topics.Where(topic => topic.Step < MirrorStep.Finishing),
                topic => $"Topic '{topic.Name}'",
                topic => mirror.Store.SaveAsync(NoteMissing(NoteQueues(warning is null ? topic : topic.Warn(warning(topic)))).Finish())
            );
            MirrorException.ThrowIfFailed(problems.Count == 0 ? ErrorCode.None : ErrorCode.RequestTimedOut, problems.FirstOrDefault());
        });
        await AwaitRoundsAsync(() =>
            Topics.All(topic => topic.Step == MirrorStep.Promoted) && ZNodes?.Status.Step is null or MirrorStep.Promoted
        );
        // This round gives every replica the new configuration.
        await mirror.RoundAsync();
    }

    private MirroredTopic NoteQueues(MirroredTopic topic) =>
        topic.Warn(mirror.Groups.Queues.Problems.Where(each => each.Group.ReadsAny(topic.Name.Equals)).Select(each => each.Text));

    private MirroredTopic NoteMissing(MirroredTopic topic) =>
        mirror.CountSourcePartitions(topic) is var count && count > topic.Partitions
            ? topic.Warn($"The source has {count} partitions, but only {topic.Partitions} were copied.") with
            {
                SourcePartitions = count,
            }
            : topic;

    private async Task AwaitRoundsAsync(Func<bool> isDone)
    {
        await mirror.RoundAsync().WaitAsync(stop);
        while (!isDone())
        {
            await Task.Delay(PollDelay, time, stop);
            await mirror.RoundAsync().WaitAsync(stop);
        }
    }
}
