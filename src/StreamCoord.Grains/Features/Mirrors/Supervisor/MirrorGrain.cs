using System.Diagnostics.CodeAnalysis;
using Orleans.Concurrency;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="IMirrorGrain"/>
/// <remarks>Reentrant, so that the status and a failover do not wait for a promotion.</remarks>
[Reentrant, ReadyPlacement, GrainType("mirror")]
[SuppressMessage("Design", "CA1001", Justification = "Deactivation closes the mirror, while the grain's scheduler still runs.")]
internal sealed class MirrorGrain(MirrorServices services, MirrorCheck check, MetadataStart start) : Grain, IMirrorGrain
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(1);

    // Opening and closing _live take turns.
    private readonly Turns _opening = new();
    private readonly ChangeTickets _tickets = new(ChangeTickets.OfMirrors);
    private LiveMirror? _live;

    private string Name => this.GetPrimaryKeyString();

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        services.Attempts.TryAsync(() => CloseAsync().WaitAsync(StopPatience, services.Time, cancellationToken));

    public async Task<MirrorReply> Run(MirrorCommand command)
    {
        if (command.Action != MirrorAction.Describe && !_tickets.TryPass(Name))
        {
            return new MirrorReply(ChangeTickets.Refusal, ChangeTickets.RefusalMessage);
        }
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(command.TimeoutMs), services.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, services.Replicas.HandingOver);
        MirrorMove? move = null;
        try
        {
            await (command.Action == MirrorAction.Create ? CreateAsync(command, limit.Token) : Task.CompletedTask);
            LiveMirror live = await OpenAsync() ?? throw new MirrorException(ErrorCode.ResourceNotFound, $"There is no mirror '{Name}'.");
            move = new MirrorMove(live, command.Topics is [] ? null : command.Topics, services.Time, limit.Token);
            await (
                command.Action switch
                {
                    MirrorAction.Create => RefreshAsync(live, limit.Token),
                    MirrorAction.Alter => AlterAsync(live, command, limit.Token),
                    MirrorAction.Sync => move.SyncAsync(),
                    MirrorAction.Promote => move.PromoteAsync(),
                    MirrorAction.Failover => move.FailOverAsync(),
                    MirrorAction.Resync => move.ResyncAsync(),
                    MirrorAction.Delete => DeleteAsync(live),
                    _ => Task.CompletedTask,
                }
            );
            Audit(command);
            return new MirrorReply(ErrorCode.None, null, (_live ?? live).Describe());
        }
        catch (MirrorException refusal)
        {
            return new MirrorReply(refusal.Error, refusal.Message);
        }
        catch (KafkaClientException failure)
        {
            return new MirrorReply(ErrorCode.InvalidRequest, failure.Brief());
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return new MirrorReply(
                ErrorCode.RequestTimedOut,
                move?.DescribeTimeout() ?? "The source did not respond in time. Check its address."
            );
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is OperationCanceledException or WrongVersionException)
        {
            return new MirrorReply(ErrorCode.RequestTimedOut, $"Mirror '{Name}' was interrupted: {failure.Brief()} Repeat the request.");
        }
    }

    // Lets the reply show the first topics and problems. The change itself has succeeded either way.
    private static async Task RefreshAsync(LiveMirror live, CancellationToken stop) =>
        _ = await live.Attempts.TryAsync(async () =>
        {
            await (live.IsCopying && live.SourceProblem is null ? live.SurveyAsync(stop) : Task.CompletedTask);
            await live.RoundAsync().WaitAsync(stop);
        });

    private async Task<LiveMirror?> OpenAsync()
    {
        await _opening.RunAsync(async () =>
        {
            if (_live is { Store.IsStale: false })
            {
                return;
            }
            await CloseAsync();
            await start.Done;
            if (await MirrorStore.OpenAsync(services.Tree, Name, await services.ListDirectoriesAsync()) is { } store)
            {
                MirrorSource? source = await services.Secrets.OpenAsync(store.Mirror);
                IZNodeMirror? znodes = store.Mirror.Settings.ZNodes is [_, ..] roots ? await services.ZNodes.OpenAsync(Name, roots) : null;
                _live = new LiveMirror(store, source, znodes, services);
                _live.Start();
            }
        });
        return _live;
    }

    private async Task CloseAsync()
    {
        (LiveMirror? closing, _live) = (_live, null);
        await (closing?.DisposeAsync() ?? default);
    }

    private async Task CreateAsync(MirrorCommand command, CancellationToken stop)
    {
        MirrorSource source = command.Source ?? throw new MirrorException(ErrorCode.InvalidRequest, "A new mirror needs a source.");
        MirrorSettings settings = command.Settings ?? new();
        if (await OpenAsync() is not null)
        {
            throw new MirrorException(
                ErrorCode.DuplicateResource,
                $"Mirror '{Name}' exists already. Change it with 'streamcoord mirror alter'."
            );
        }
        await check.RequireRoomAsync();
        using KafkaCluster cluster = services.Remotes.Open(source, ClusterRole.Source);
        (RemoteMetadata metadata, _) = await check.ConnectAsync(cluster, settings, stop);
        await MirrorStore.CreateAsync(
            services.Tree,
            Name,
            new(source.Servers, await services.Secrets.SealAsync(source), metadata.ClusterId, settings) { SettledGroups = [] }
        );
    }

    private async Task AlterAsync(LiveMirror live, MirrorCommand command, CancellationToken stop)
    {
        MirrorSettings change = command.Settings ?? new();
        check.Validate(change);
        if (change.ZNodes?.SequenceEqual(live.Store.Mirror.Settings.ZNodes ?? []) == false)
        {
            throw new MirrorException(
                ErrorCode.InvalidRequest,
                "A mirror's subtrees cannot be changed. Create another mirror for more znodes."
            );
        }
        (string Servers, byte[] Secret)? sealedSource = null;
        if (command.Source is { } source)
        {
            using KafkaCluster cluster = services.Remotes.Open(source, ClusterRole.Source);
            MirrorCheck.RequireSameCluster(live.Store.Mirror, await cluster.ReadMetadataAsync([], stop));
            sealedSource = (source.Servers, await services.Secrets.SealAsync(source));
        }
        await live.Turn.RunAsync(async () =>
        {
            await live.Store.SaveAsync(live.Store.Mirror.Alter(change, sealedSource));
            live.Selection = services.SelectionOf(live.Store.Mirror.Settings);
        });
        await (sealedSource is null ? Task.CompletedTask : _opening.RunAsync(CloseAsync));
        await RefreshAsync(await OpenAsync() ?? live, stop);
    }

    private async Task DeleteAsync(LiveMirror live)
    {
        await live.RoundAsync();
        await live.Turn.RunAsync(async () =>
        {
            if (
                live.Store.Topics.Values.Where(topic => topic.Step != MirrorStep.Promoted).Select(topic => topic.Name).ToArray()
                is [_, ..] left
            )
            {
                throw new MirrorException(
                    ErrorCode.PolicyViolation,
                    $"Mirror '{Name}' still has read-only topics: {MirrorFindings.Quote(left)}. "
                        + $"Promote them or fail over. Or pause the mirror, set {TopicConfigs.UndoMs}=0 on them, and delete them."
                );
            }
            await (live.ZNodes?.ForgetAsync() ?? Task.CompletedTask);
            await live.Store.DeleteAsync();
            await live.Tasks.ExchangeAsync(source: null, metadata: null);
        });
        await _opening.RunAsync(CloseAsync);
    }

    private void Audit(MirrorCommand command)
    {
        string? action = command.Action switch
        {
            MirrorAction.Create => "Created",
            MirrorAction.Alter => "Configured",
            MirrorAction.Promote => "Promoted",
            MirrorAction.Failover => "Failed over",
            MirrorAction.Resync => "Resynced",
            MirrorAction.Delete => "Deleted",
            _ => null,
        };
        if (action is not null)
        {
            services.Events.Changed(
                action,
                SubjectKinds.Mirror,
                Name,
                after: command.Topics is [_, ..] topics ? MirrorFindings.Quote(topics) : command.Source?.Servers
            );
        }
    }
}
