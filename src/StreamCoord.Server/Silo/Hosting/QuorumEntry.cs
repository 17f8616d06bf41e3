using System.Net;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;
using StreamCoord.Log.Storage;
using StreamCoord.Quorum;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Network;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Storage;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Carries out the <see cref="StartPlan"/>s until the silo is a member. Owns the member and its listener. Not thread-safe.
/// </summary>
internal sealed partial class QuorumEntry : IAsyncDisposable
{
    private const string ReplacedName = QuorumFile.Name + ".replaced";

    private static readonly TimeSpan SurveyInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(5);

    private readonly SiloOptionsSet _options;
    private readonly Func<string?, DataDirectory> _directory;
    private readonly StartupWait _wait;
    private readonly ILoggerFactory _logging;
    private readonly ILogger _logger;
    private readonly Attempts _attempts;
    private readonly QuorumNetwork _network;
    private readonly RestartComparison _comparison;
    private QuorumMember? _member;

    // Set while the directory holds a file that cannot be trusted. The silo then starts as if it had none, and gets a new member id.
    private DamagedFileException? _damage;

    /// <summary>Starts listening. <paramref name="directory"/> opens the data directory, and gives a new one the cluster id.</summary>
    /// <exception cref="StartRefusedException">The port or the data directory cannot be used.</exception>
    public QuorumEntry(
        SiloOptionsSet options,
        Func<string?, DataDirectory> directory,
        IConnectionSecurity? security,
        StartupWait wait,
        ILoggerFactory logging
    )
    {
        (_options, _directory, _wait, _logging, _logger) = (options, directory, wait, logging, logging.CreateLogger<QuorumEntry>());
        _attempts = new Attempts(TimeProvider.System, logging.CreateLogger<Attempts>());
        _comparison = new RestartComparison(Path, logging);
        DataDirectory? present = DataDirectory.HasIdentity(options.Node) || RestoredBackup.Find(Path) is not null ? directory(null) : null;
        (QuorumFile File, Save Content)? saved = present is null ? null : ReadFile(present);
        if (_damage is not null)
        {
            LogDamaged(_damage.Message);
        }
        IPEndPoint endpoint = options.Cluster.Endpoint
            ?? new IPEndPoint(options.Listeners.Silo.Address, options.Cluster.Nodes is [var first, ..] ? first.Port : 0);
        StoreState stored = saved?.Content.Replay() ?? StoreState.Empty;
        var self = new Hello(
            options.Node.NodeId.Value,
            Guid.NewGuid(),
            saved?.File.MemberId ?? Guid.NewGuid(),
            Ports.Choose(ClusterSettings.EndpointKey, endpoint).ToString(),
            OriginOf(present),
            present?.Identity.ClusterId ?? options.Cluster.ClusterId,
            saved?.File.Store,
            Comparison: saved is null ? null : new Comparison(),
            ServedMs: QuorumMembershipTable.FindServedMs(stored, TimeProvider.System.GetUtcNow())
        );
        _network = new QuorumNetwork(WithRecovery(self, stored), security, TimeProvider.System);
        _member = saved is var (file, content) ? Run(file, content) : null;
    }

    /// <exception cref="StartRefusedException">The file is damaged, and the silo has not joined again.</exception>
    public QuorumMember Member =>
        _member ?? throw new StartRefusedException($"{_damage?.Message} Move it out of the directory, and start the silo again.");

    public Survey LastSurvey { get; private set; } = new([], [], []);

    private string Path => _options.Node.DataDirectory;

    /// <summary>Waits until the silo is a member, and its copy of the store is up to date.</summary>
    /// <exception cref="StartRefusedException">The silo must not join the silos that it found.</exception>
    public async Task JoinAsync()
    {
        while (await TryJoinAsync() is { } awaited)
        {
            await _wait.ForAsync(awaited);
        }
        if (Member.Committed.State.IsSealed())
        {
            throw new StartRefusedException(
                "The cluster has moved to PostgreSQL. "
                    + "Set StreamCoord:Cluster:ConnectionString, and StreamCoord:Cluster:MoveTo to PostgreSql."
            );
        }
        _network.Self = WithRecovery(_network.Self, Member.Committed.State) with { IsRunning = true, Comparison = null };
        _directory(null).Retire(DataDirectory.DatabaseName);
        if (LastSurvey.Failures.Count > 0 && !LastSurvey.Peers.Any(peer => peer.IsRunning))
        {
            // Silos that start together may not have been listening yet.
            LastSurvey = await Survey.TakeAsync(_network, _options.Cluster.Nodes, Survey.ResolveAsync);
        }
        foreach (
            string failure in LastSurvey.Failures.Concat(
                LastSurvey.Listed.Where(_network.Self.IsForeignTo).Select(peer => $"{peer.Address} (another cluster)")
            )
        )
        {
            LogMissing(failure);
        }
    }

    /// <summary>Runs the step of the startup that waits for a recovery, and cancels both if other silos continue without it.</summary>
    /// <exception cref="StartRefusedException">The recovery was canceled.</exception>
    public async Task<T> WatchRecoveryAsync<T>(Func<CancellationToken, Task<T>> step)
    {
        using var cancel = new CancellationTokenSource();
        Task<T> running = step(cancel.Token);
        while (_network.Self.IsRecovering)
        {
            await Task.WhenAny(running.WaitAsync(SurveyInterval, TimeProvider.System));
            if (running.IsCompleted)
            {
                break;
            }
            Survey survey = await Survey.TakeAsync(_network, _options.Cluster.Nodes, Survey.ResolveAsync);
            if (OutlivedRecoveries.FindRival(_network.Self, survey) is { } rival)
            {
                await cancel.CancelAsync();
                if (await _attempts.TryAsync(() => running) is not null)
                {
                    throw await CancelRecoveryAsync(rival);
                }
            }
        }
        T result = await running;
        _network.Self = _network.Self with { IsRecovering = false };
        return result;
    }

    /// <summary>Takes one step. Returns what the silo waits for, or null when it is a member.</summary>
    public async Task<string?> TryJoinAsync()
    {
        LastSurvey = await Survey.TakeAsync(_network, _options.Cluster.Nodes, Survey.ResolveAsync);
        if (RecoveryRequest.Find(Path) is { } without)
        {
            await RecoverAsync(without);
        }
        if (OutlivedRecoveries.FindRival(_network.Self, LastSurvey) is { } rival)
        {
            throw await CancelRecoveryAsync(rival);
        }
        await RefuseIfFailedAsync();
        _member?.Meet(LastSurvey.Peers);
        Comparison? comparison = _member is null ? null : await _comparison.AdvanceAsync(_member, _network.Self.Node, LastSurvey.Peers);
        Hello self = _network.Self = _network.Self with { Comparison = comparison };
        switch (StartPlan.Decide(self, _member?.Members ?? [], LastSurvey, _options.Cluster.InitialVoters))
        {
            case StartPlan.Refuse refuse:
                // Lets the other starting silos see the conflict too.
                await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System);
                throw new StartRefusedException(refuse.Reason);
            case StartPlan.Wait wait:
                _network.Self = self with { Founder = wait.Founder };
                return wait.For;
            case StartPlan.Create create:
                StoreState state = await ReadFirstStateAsync(self.Origin);
                await SwitchAsync(NewStore(0), Save.Of(create.Members, state));
                break;
            case StartPlan.Join join when join.Store != self.Store:
                await SwitchAsync(join.Store, Save.Empty);
                break;
        }
        return await TryEnterAsync() ? null : DescribeWait();
    }

    /// <exception cref="StartRefusedException">The member has stopped because of an error, which another start would not heal.</exception>
    public async Task RefuseIfFailedAsync()
    {
        if (_member?.Failure is { IsCompleted: true } failure)
        {
            throw new StartRefusedException((await failure).Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_member is { } member)
        {
            _member = null;
            if (member.Failure is { IsCompleted: true } failure && await failure is QuorumFailedException { HasDiverged: true })
            {
                await _attempts.TryAsync(() => File.WriteAllBytesAsync(DivergenceMark.PathIn(Path), []));
            }
            await LingerAsync(member);
            await member.DisposeAsync();
        }
        await _network.DisposeAsync();
    }

    private static Hello WithRecovery(Hello self, StoreState state) =>
        self with
        {
            RecoveryMs = QuorumRecoveryTable.FindRequestedMs(state),
            IsRecovering = QuorumRecoveryTable.IsUnfinished(state),
        };

    private static StartRefusedException Canceled(Hello rival) =>
        new(
            $"The recovery was canceled, because {rival} has run since it was requested, and may have acknowledged writes. "
                + "Start this silo again to join it. To recover anyway, stop all silos, and request it again."
        );

    // An unfinished recovery has changed no log, so the file that it replaced is still valid.
    private async Task<StartRefusedException> CancelRecoveryAsync(Hello rival)
    {
        await Member.DisposeAsync();
        _member = null;
        if (ReadFile(_directory(null)) is not { } saved || !QuorumRecoveryTable.IsUnfinished(saved.Content.Replay()))
        {
            return new($"The recovery has finished, but {rival} has run since it was requested. Stop that silo, and start this one again.");
        }
        var disk = new PhysicalDisk();
        QuorumFile.DeleteCompanions(disk, Path);
        if (System.IO.Path.Combine(Path, ReplacedName) is var replaced && DiskPaths.Exists(replaced))
        {
            disk.Rename(replaced, System.IO.Path.Combine(Path, QuorumFile.Name));
            disk.FlushDirectory(Path);
        }
        else
        {
            _directory(null).Retire(QuorumFile.Name);
        }
        return Canceled(rival);
    }

    // Silos that stop at the same time need this vote to record their departure.
    private static async Task LingerAsync(QuorumMember member)
    {
        long since = TimeProvider.System.GetTimestamp();
        while (
            member.HasLeader
            && TimeProvider.System.GetElapsedTime(since) < LingerMax
            && new QuorumMembershipTable(member).LastKnown.Any(silo => silo.Status is SiloStatus.ShuttingDown or SiloStatus.Stopping)
        )
        {
            await Task.Delay(Poll, TimeProvider.System);
        }
    }

    private string DescribeWait()
    {
        if (_comparison.Doubt is { } doubt && Member.Awaited is [_, ..] silent)
        {
            int[] nodes = [.. silent.Select(voter => voter.Node)];
            return $"node {string.Join(" or ", nodes)}, which may have the only copy of acknowledged changes: {doubt}. "
                + "Start that node. If its data is permanently lost, start it with an empty data directory, or stop all silos and run "
                + $"'streamcoord cluster recover --data DIRECTORY --without {string.Join(' ', nodes)}'. Both give up those changes";
        }
        Hello self = _network.Self;
        bool hasMajority = Member.Members.HasMajority(id => id == self.MemberId || LastSurvey.Peers.Any(peer => peer.MemberId == id));
        return hasMajority && Member.Awaited is [_, ..] awaited
            ? $"node {string.Join(", ", awaited.Select(voter => voter.Node))} to compare logs, "
                + $"for at most StreamCoord:Cluster:RestartWaitMs ({_options.Cluster.RestartWaitMs} ms)"
            : "a majority of the quorum's voters"
                + string.Concat(LastSurvey.Failures.Select(failure => $"; no answer from {failure}"))
                + ". If a majority is permanently lost, stop all silos and run "
                + "'streamcoord cluster recover --data DIRECTORY --without LOST_NODES'";
    }

    private (QuorumFile File, Save Content)? ReadFile(DataDirectory directory)
    {
        try
        {
            (QuorumFile File, Save)? saved = QuorumFile.Open(new PhysicalDisk(), directory.Path);
            return saved is null || saved.Value.File.Store.ClusterId == directory.Identity.ClusterId
                ? saved
                : throw new StartRefusedException(
                    $"The {QuorumFile.Name} in '{directory.Path}' is another cluster's. Move it out of there."
                );
        }
        catch (DamagedFileException damage)
        {
            _damage = damage;
            return null;
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new StartRefusedException(failure.Message);
        }
    }

    private Origin OriginOf(DataDirectory? directory) =>
        directory is null ? Origin.Empty
        : KnownLeadership.Exists(Path) ? (_options.Cluster.MoveTo == ClusterMove.Quorum ? Origin.Database : Origin.Cluster)
        : DiskPaths.Exists(directory.DatabasePath) || RestoredBackup.Find(Path) is not null ? Origin.Standalone
        : DiskPaths.Exists(System.IO.Path.Combine(Path, Log.LogLayout.Root)) ? Origin.Cluster
        : Origin.Empty;

    private async Task<StoreState> ReadFirstStateAsync(Origin origin) =>
        origin switch
        {
            Origin.Standalone => await QuorumMoves.FromStandaloneAsync(_directory(null), _logging),
            Origin.Database => await QuorumMoves.FromDatabaseAsync(_directory(null), _options.Cluster.ConnectionString!, _wait, _logging),
            // Index 1, so that every new member receives this snapshot with its member list.
            _ => StoreState.Empty.Apply([]),
        };

    private StoreIdentity NewStore(int generation) => new(_directory(null).Identity.ClusterId, Guid.NewGuid(), generation);

    private QuorumMember Run(QuorumFile file, Save content) =>
        new(
            file,
            content,
            _network,
            TimeProvider.System,
            _logging.CreateLogger<QuorumMember>(),
            _options.Cluster.RestartWaitMs,
            mayTrustDisk: false
        );

    private async Task SwitchAsync(StoreIdentity store, Save content)
    {
        string file = System.IO.Path.Combine(Path, QuorumFile.Name);
        await (_member?.DisposeAsync() ?? default);
        if (_member is null)
        {
            // That of an earlier recovery must not return if this one is canceled.
            _directory(store.ClusterId).Retire(ReplacedName);
        }
        if (_damage is not null)
        {
            new PhysicalDisk().Rename(file, file + ".damaged");
            _damage = null;
        }
        else if (_member is not null)
        {
            // A recovery rebuilds only the leadership rows, and this copy may have newer stream subscriptions.
            AtomicFile.Write(System.IO.Path.Combine(Path, ReplacedName), await PlainFiles.ReadBytesAsync(file));
        }
        _network.Self = WithRecovery(_network.Self, content.Replay()) with { ServedMs = null };
        _member = Run(
            QuorumFile.Create(new PhysicalDisk(), _directory(store.ClusterId).Path, store, _network.Self.MemberId, content),
            content
        );
    }

    // Makes this silo the only voter of the next generation. The others join that as they start.
    private async Task RecoverAsync(IReadOnlyList<NodeId> without)
    {
        Hello self = _network.Self;
        Hello[] silos = [self, .. LastSurvey.Peers.Where(peer => !peer.IsForeignTo(self))];
        if (silos.Skip(1).FirstOrDefault(silo => silo.IsRunning) is { } running)
        {
            RecoveryRequest.Delete(Path);
            throw new StartRefusedException(
                $"The recovery was canceled, because {running} is running. Stop all silos, and request it again."
            );
        }
        long requestedMs = RecoveryRequest.ReadTimeMs(Path);
        if (silos.Skip(1).FirstOrDefault(silo => silo.ServedMs > requestedMs) is { } rival)
        {
            RecoveryRequest.Delete(Path);
            throw Canceled(rival);
        }
        await (_member?.DisposeAsync() ?? default);
        StoreState state = QuorumRecoveryTable.Request(
            (ReadFile(_directory(null))?.Content ?? _damage?.Salvaged ?? Save.Empty).Replay(),
            without,
            new NodeId(self.Node),
            requestedMs
        );
        Member voter = new(self.Node, self.MemberId, self.Address, MemberRole.Voter);
        await SwitchAsync(NewStore(silos.Max(silo => silo.Store?.Generation ?? 0) + 1), Save.Of([voter], state));
        RecoveryRequest.Delete(Path);
    }

    private async Task<bool> TryEnterAsync()
    {
        const int Attempts = 25;
        Hello self = _network.Self;
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (
                Member.HasLeader
                && Member.Committed.Members.Any(each =>
                    (each.Id, each.Address) == (self.MemberId, self.Address) && each.Role != MemberRole.Joining
                )
            )
            {
                Task synced = Member.SyncAsync();
                await synced.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return synced.IsCompletedSuccessfully;
            }
            foreach (Hello silo in LastSurvey.Peers.Append(self).Where(self.SharesStoreWith))
            {
                Member.Send(silo.MemberId, new Message.Join(self.Node, self.Address, _options.Cluster.Voters));
            }
            await Task.Delay(Poll, TimeProvider.System);
        }
        return false;
    }

    [LoggerMessage(7511, LogLevel.Warning, "No silo of this cluster answers at {Address}. Start it, or correct StreamCoord:Cluster:Nodes.")]
    private partial void LogMissing(string address);

    [LoggerMessage(
        7512,
        LogLevel.Warning,
        "{Damage} This silo joins the quorum as a new member when the other voters have a majority, "
            + "and keeps the file as quorum.log.damaged."
    )]
    private partial void LogDamaged(string damage);
}
