using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// A running mirror. Rounds direct the tasks and advance the topics. Surveys read the source and apply what they find. Used on its grain's
/// scheduler.
/// </summary>
/// <remarks>Every change takes the <see cref="Turn"/>. Nothing waits for the source in it, so a failover never does.</remarks>
internal sealed class LiveMirror : IAsyncDisposable
{
    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SurveyPauseMax = TimeSpan.FromSeconds(15);
    private static readonly Origin Self = new("mirror", "unknown", "internal");

    private readonly MirrorServices _services;
    private readonly MirrorSource? _source;
    private readonly KafkaCluster? _cluster;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Turns _surveys = new();
    private readonly TopicSteps _steps;
    private Task _running = Task.CompletedTask;
    private TimeSpan _surveyPause;
    private long _surveyedAt;

    public LiveMirror(MirrorStore store, MirrorSource? source, IZNodeMirror? znodes, MirrorServices services)
    {
        (Store, _source, ZNodes, _services, Stopping) = (store, source, znodes, services, _stopping.Token);
        _cluster = source is null ? null : services.Remotes.Open(source, ClusterRole.Source);
        Selection = services.SelectionOf(store.Mirror.Settings);
        Tasks = new MirrorTasks(store, services);
        (Topics, Groups) = (new TopicSync(store, services), new GroupSync(store, Tasks, services));
        _steps = new TopicSteps(store, Tasks, Groups, services);
    }

    public Attempts Attempts => _services.Attempts;

    public Turns Turn { get; } = new();

    public CancellationToken Stopping { get; }

    public MirrorStore Store { get; }

    public TopicSelection Selection { get; set; }

    public MirrorTasks Tasks { get; }

    public TopicSync Topics { get; }

    public GroupSync Groups { get; }

    public RegistryResync Registry => new(Source, _services);

    public IZNodeMirror? ZNodes { get; }

    /// <summary>Needs no source, so that it also shows after a failover.</summary>
    public IEnumerable<string> AclWarnings
    {
        get
        {
            AclSet acls = _services.Security.Current.Acls;
            IEnumerable<AclBinding> denying = acls.All.Where(acl => acl.Rule.Permission == AclEffect.Deny);
            return CopiedAcls.FindEmptyRoles(denying.IntersectBy(Store.Mirror.CopiedAcls, CopiedAcls.Hash), acls);
        }
    }

    public KafkaCluster Source =>
        _cluster
        ?? throw new MirrorException(
            ErrorCode.PolicyViolation,
            "The source's credentials cannot be decrypted, as after a restore. Set them again with 'streamcoord mirror alter'."
        );

    /// <summary>The source's last metadata. Null until it has responded, and while another cluster has its address.</summary>
    public RemoteMetadata? Metadata { get; private set; }

    /// <summary>The mirrored topics that the <see cref="Metadata"/> lacks because the mirror's user may not describe them.</summary>
    public IReadOnlySet<string> HiddenTopics { get; private set; } = new HashSet<string>();

    public SourceSurvey? Survey { get; private set; }

    /// <summary>When the source last responded to a survey of this activation, in milliseconds since 1970.</summary>
    public long? ContactMs { get; private set; }

    /// <summary>Why the last survey failed as a whole.</summary>
    public string? SourceProblem { get; private set; }

    /// <summary>What the last survey could not apply to topics.</summary>
    public List<string> TopicProblems { get; private set; } = [];

    /// <summary>Why group offsets or ACLs are not up to date.</summary>
    public List<string> SurveyProblems { get; private set; } = [];

    public List<string> RoundProblems { get; private set; } = [];

    public bool IsCopying => !Store.Mirror.IsPromoted && Store.Mirror.Settings.IsPaused != true;

    public void Start() => _running = Task.WhenAll(RepeatAsync(RoundInterval, RoundAsync), RepeatAsync(SurveyInterval, SurveyIfDueAsync));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (ZNodes?.DisposeAsync() ?? default);
        await Task.WhenAny(_running);
        _cluster?.Dispose();
        _stopping.Dispose();
    }

    public Task RoundAsync() =>
        Turn.RunAsync(async () =>
        {
            Stopping.ThrowIfCancellationRequested();
            await Store.RequireCurrentAsync();
            bool copies = IsCopying && Metadata is not null;
            ILookup<string, MirrorWarning> warnings = await Tasks.ExchangeAsync(copies ? _source : null, Metadata);
            RoundProblems = await _services.Attempts.TryEachAsync(
                Store.Topics.Values,
                topic => $"Topic '{topic.Name}'",
                topic => _steps.AdvanceAsync(topic, warnings[topic.Name])
            );
            if (!Store.Mirror.IsPromoted)
            {
                ZNodes?.Follow(copies ? _cluster : null);
            }
            else if (
                ZNodes is { Status.Step: not MirrorStep.Promoted }
                && await _services.Attempts.TryAsync(ZNodes.PromoteAsync) is { } problem
            )
            {
                RoundProblems.Add($"Znodes: {problem}");
            }
        });

    /// <summary>Reads the source, beginning after this call, and applies it. A failure becomes the <see cref="SourceProblem"/>.</summary>
    public Task SurveyAsync(CancellationToken stop) =>
        _surveys.RunAsync(async () => SourceProblem = await _services.Attempts.TryAsync(ReadAndApplyAsync)).WaitAsync(stop);

    /// <summary>Skips the zxids, producer ids and schema ids that the source may have issued without this mirror's knowledge.</summary>
    public async Task GiveUpSourceAsync()
    {
        string? problem = await _services.Attempts.TryAsync(() => _services.Copies.ExceedUnknownAsync(_services.Time.GetUtcNow()));
        MirrorException.ThrowIfFailed(problem is null ? ErrorCode.None : ErrorCode.RequestTimedOut, problem);
    }

    /// <summary>Reads the source's ends of these topics, as far as it still has them.</summary>
    public async Task<Dictionary<TopicPartition, Offset>> ReadEndsAsync(IEnumerable<string> topics, CancellationToken stop)
    {
        RemotePartition[] partitions = [.. topics.SelectMany(topic => Metadata?.Topics.GetValueOrDefault(topic)?.Partitions ?? [])];
        Dictionary<TopicPartition, Offset> ends = await Source.ListOffsetsAsync(partitions, OffsetTimestamps.Latest, stop);
        ends.ToList().ForEach(end => Tasks.SourceEnds[end.Key] = end.Value);
        return ends;
    }

    private async Task RepeatAsync(TimeSpan interval, Func<Task> action)
    {
        RequestContext.Clear();
        Origin.Current = Self;
        while (!Store.IsStale)
        {
            RoundProblems = await _services.Attempts.TryAsync(action) is { } problem ? [problem] : RoundProblems;
            await Task.Delay(interval, _services.Time, Stopping);
        }
    }

    // A large source is read less often, unless a task may need a new leader.
    private Task SurveyIfDueAsync() =>
        Tasks.HasProblems || _services.Time.GetElapsedTime(_surveyedAt) >= _surveyPause ? SurveyAsync(Stopping) : Task.CompletedTask;

    private async Task ReadAndApplyAsync()
    {
        (_surveyedAt, _surveyPause) = (_services.Time.GetTimestamp(), TimeSpan.Zero);
        RemoteMetadata metadata = await Source.ReadMetadataAsync(null, Stopping);
        Metadata = metadata.ClusterId == Store.Mirror.SourceClusterId ? Metadata : null;
        MirrorCheck.RequireSameCluster(Store.Mirror, metadata);
        (HiddenTopics, Metadata) = (await FindHiddenAsync(metadata), metadata);
        ContactMs = _services.Time.Read().NowMs;
        SourceSurvey survey = await SourceSurvey.ReadAsync(
            Source,
            metadata,
            Store.Mirror.Settings,
            topic => Store.Topics.ContainsKey(topic.Name) || Selection.Includes(topic),
            Attempts,
            Stopping
        );
        int size = metadata.Topics.Count + survey.Groups.Count + (metadata.Topics.Values.Sum(topic => topic.Partitions.Count) / 10);
        _surveyPause = TimeSpan.FromMilliseconds(Math.Min(10 * size, SurveyPauseMax.TotalMilliseconds));
        await Turn.RunAsync(() => ApplyAsync(survey));
        await ReadEndsAsync(
            Store.Topics.Values.Where(topic => topic.Step == MirrorStep.Promoted || !IsCopying).Select(topic => topic.Name),
            Stopping
        );
    }

    // A list of all topics silently omits both the deleted and the hidden ones. Only a request by name tells them apart.
    private async Task<HashSet<string>> FindHiddenAsync(RemoteMetadata metadata) =>
        Store.Topics.Keys.Except(metadata.Topics.Keys).ToArray() is [_, ..] missing
            ?
            [
                .. (await Source.ReadMetadataAsync(missing, Stopping))
                    .Topics.Values.Where(topic => topic.Error == ErrorCode.TopicAuthorizationFailed)
                    .Select(topic => topic.Name),
            ]
            : [];

    private async Task ApplyAsync(SourceSurvey survey)
    {
        Stopping.ThrowIfCancellationRequested();
        if (!IsCopying)
        {
            (Survey, TopicProblems, SurveyProblems) = (survey, [], []);
            return;
        }
        TopicProblems = await Topics.TryEachAsync(survey.Topics, topic => Topics.FollowAsync(topic, survey));
        List<string?> problems = [.. survey.Problems];
        problems.Add(
            await _services.Attempts.TryAsync(async () => problems.AddRange(await Groups.CopyAsync(survey.Groups, survey.GroupConfigs)))
        );
        if (survey.Acls is { } acls && Store.Mirror.Settings.CopiesAcls != false)
        {
            problems.Add(await _services.Attempts.TryAsync(() => new AclSync(Store, _services.Security).CopyAsync(acls, Selection)));
        }
        (Survey, SurveyProblems) = (survey, [.. problems.OfType<string>()]);
    }
}
