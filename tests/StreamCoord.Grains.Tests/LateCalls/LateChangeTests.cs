using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.SchemaStore;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.LateCalls;

/// <summary>Delivers the calls that change a group or a subject twice, and after the name has passed to another one.</summary>
public sealed class LateChangeTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    /// <summary>Each case prepares a call as its caller does, and returns a function that delivers it.</summary>
    private static readonly Dictionary<string, Func<IConsumerGroupGrain, Task<Func<Task>>>> OfGroups = new()
    {
        [nameof(IConsumerGroupGrain.Delete)] = group => HoldAsync<GroupReply>(ask => GroupChanges.SendAsync(group.Delete, ask)),
        [nameof(IConsumerGroupGrain.DeleteOffsets)] = group =>
            HoldAsync<OffsetsReply>(ask => GroupChanges.SendAsync(() => group.DeleteOffsets([Partition]), ask)),
        [nameof(IConsumerGroupGrain.CommitOffsets)] = group =>
            HoldAsync<OffsetsReply>(ask =>
                GroupChanges.SendAsync(
                    () => group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, At(0)) { IsReset = true }),
                    ask
                )
            ),
    };

    private static readonly Dictionary<string, Func<IShareGroupGrain, Task<Func<Task>>>> OfShareGroups = new()
    {
        [nameof(IShareGroupGrain.Delete)] = group => HoldAsync<GroupReply>(ask => GroupChanges.SendAsync(group.Delete, ask)),
        [nameof(IShareGroupGrain.Forget)] = group => HoldAsync<GroupReply>(ask => GroupChanges.SendAsync(() => group.Forget("t"), ask)),
        [nameof(IShareGroupGrain.Reset)] = group => HoldAsync<OffsetsReply>(ask => GroupChanges.SendAsync(() => group.Reset(At(0)), ask)),
    };

    public static IEnumerable<string> Methods =>
        [
            .. OfGroups.Keys.Select(method => $"{nameof(IConsumerGroupGrain)}.{method}"),
            .. OfShareGroups.Keys.Select(method => $"{nameof(IShareGroupGrain)}.{method}"),
            $"{nameof(IGroupConfigGrain)}.{nameof(IGroupConfigGrain.Alter)}",
            $"{nameof(ISchemaWriterGrain)}.{nameof(ISchemaWriterGrain.Write)}",
            $"{nameof(IMirrorGrain)}.{nameof(IMirrorGrain.Run)}",
        ];

    [Fact]
    public async Task AChangeOfAGroup_ActsOnce_AndSparesTheNextGroupAndItsMembers()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        foreach ((string method, Func<IConsumerGroupGrain, Task<Func<Task>>> prepare) in OfGroups)
        {
            var client = new GroupClient(silo.Grains, method);
            await client.CommitAsync(1);
            Func<Task> deliver = await prepare(client.Group);
            await deliver();
            Assert.InRange(await client.FetchAsync(), -1, 0);
            await client.CommitAsync(2);
            await AssertHarmlessAsync(2);

            deliver = await prepare(client.Group);
            Assert.Equal(ErrorCode.None, (await client.Group.Delete()).Error);
            await client.CommitAsync(3);
            await AssertHarmlessAsync(3);

            deliver = await prepare(client.Group);
            JoinGroupReply member = await client.FormAsync();
            await client.CommitAsync(4, member);
            await client.Group.Leave([new(member.MemberId, null)]);
            await AssertHarmlessAsync(4);

            async Task AssertHarmlessAsync(long offset)
            {
                await deliver();
                Assert.Equal((method, offset), (method, await client.FetchAsync()));
            }
        }
    }

    [Fact]
    public async Task AChangeOfAShareGroup_ActsOnce_AndSparesTheNextGroup()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync(builder => builder.AddShares());
        await silo.CreateTopicAsync("t");
        using var batch = new RecordBatchBuilder();
        for (int count = 0; count < 3; count++)
        {
            batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "k"u8, "v"u8);
        }
        using RecordData data = batch.Build();
        await silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString()).Append(new(data, RequiredAcks.All));
        foreach ((string method, Func<IShareGroupGrain, Task<Func<Task>>> prepare) in OfShareGroups)
        {
            IShareGroupGrain group = silo.Grains.GetGrain<IShareGroupGrain>(method);
            await Poll.UntilAsync(async () => (await group.Reset(At(1))).Error == ErrorCode.None);
            Func<Task> deliver = await prepare(group);
            await deliver();
            Assert.InRange(await FindStartAsync(), -1, 0);
            await group.Reset(At(2));
            await deliver();
            Assert.Equal((method, 2), (method, await FindStartAsync()));

            deliver = await prepare(group);
            Assert.Equal(ErrorCode.None, (await group.Delete()).Error);
            await group.Reset(At(3));
            await deliver();
            Assert.Equal((method, 3), (method, await FindStartAsync()));

            async Task<long> FindStartAsync() =>
                (await silo.Grains.GetGrain<ILedShareGroupGrain>(KeyOf(silo, method)).ListStarts()).Topics!.Values.SingleOrDefault()?[0]
                ?? -1;
        }
    }

    [Fact]
    public async Task ARetryAfterALostResponse_GetsThatResponse_AndSparesTheNextGroup()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        var client = new GroupClient(silo.Grains, "g");
        await client.CommitAsync(1);

        GroupReply reply = await GroupChanges.SendAsync(client.Group.Delete, LoseResponse<GroupReply>(() => client.CommitAsync(7)));

        Assert.Equal((ErrorCode.None, 7), (reply.Error, await client.FetchAsync()));
    }

    [Fact]
    public async Task ARetriedAlteration_Succeeds_OrReportsThatAnotherHasFollowed()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        IGroupConfigGrain group = silo.Grains.GetGrain<IGroupConfigGrain>("g");
        await AssertAsync(ShareConfigs.DeliveryLimit, async (changes, meanwhile) =>
            (await GroupChanges.AlterAsync(group, changes, LoseResponse<GroupConfigReply>(meanwhile))).Configs
        );
        await AssertAsync(TopicConfigs.RetentionMs, async (changes, meanwhile) =>
            (await TopicHandle.AlterConfigsAsync(silo.Grains, "t", changes, validateOnly: false, LoseResponse<TopicReply>(meanwhile)))
                .Topic!
                .Configs
        );

        static async Task AssertAsync(string name, Func<ConfigChange[], Func<Task>, Task<IReadOnlyDictionary<string, string>>> alter)
        {
            Assert.Equal("3", (await alter([new(name, "3")], () => Task.CompletedTask))[name]);
            var unknown = await Assert.ThrowsAsync<OperationRefusedException>(() =>
                alter([new(name, "4")], () => alter([new(name, "5")], () => Task.CompletedTask))
            );
            Assert.Equal(ErrorCode.RequestTimedOut, unknown.Error);
            Assert.Equal("5", (await alter([], () => Task.CompletedTask))[name]);
        }
    }

    [Fact]
    public async Task AGroupsFirstAlteration_IsNotRefusedForAnotherGroups()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        IGroupConfigGrain group = silo.Grains.GetGrain<IGroupConfigGrain>("g");
        ConfigChange[] changes = [new(ShareConfigs.DeliveryLimit, "3")];
        Func<Task> deliver = await HoldAsync<GroupConfigReply>(ask => GroupChanges.AlterAsync(group, changes, ask));
        await silo.Grains.GetGrain<IGroupConfigGrain>("other").Alter(changes, validateOnly: false);

        await deliver();

        Assert.Single((await group.Describe()).Configs);
    }

    /// <summary>An older silo that runs a mirror's command passes that command's context on to the mirror's groups.</summary>
    [Fact]
    public async Task ATicketForAMirror_DoesNotConcernAGroup()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        var client = new GroupClient(silo.Grains, "g");

        OffsetsReply reply = await ChangeTickets.SendAsync(ChangeTickets.OfMirrors, () => client.CommitAsync(7), isRefusal: _ => false);

        Assert.Equal((ErrorCode.None, 7), (reply.Error, await client.FetchAsync()));
    }

    [Fact]
    public async Task ConcurrentResets_AllSucceed()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        IConsumerGroupGrain group = new GroupClient(silo.Grains, "g").Group;

        OffsetsReply[] replies = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(offset => group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, At(offset)) { IsReset = true }))
        );

        Assert.All(replies, reply => Assert.Equal(ErrorCode.None, reply.Error));
    }

    [Fact]
    public async Task ALateAlteration_DoesNotUndoALaterOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        IGroupConfigGrain group = silo.Grains.GetGrain<IGroupConfigGrain>("g");
        ConfigChange[] shorten = [new(ShareConfigs.RetentionWaits, "false")];
        Func<Task> deliver = await HoldAsync<GroupConfigReply>(ask => GroupChanges.AlterAsync(group, shorten, ask));
        await deliver();
        Assert.Single((await group.Describe()).Configs);
        await group.Alter([new(ShareConfigs.RetentionWaits, null)], validateOnly: false);

        await deliver();

        Assert.Empty((await group.Describe()).Configs);
    }

    [Fact]
    public async Task ALateCommand_NeitherDeletesTheNextSubject_NorRevivesADeletedOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync(builder =>
            new SchemaStoreFeature().AddServices(builder.Services, new BrokerSetup())
        );
        ISchemaRegistry registry = silo.Services.GetRequiredService<ISchemaRegistry>();
        ISchemaWriterGrain writer = silo.Grains.GetGrain<ISchemaWriterGrain>(KeyOf(silo, ""));
        (Command register, Command delete) = (new Register("s", new() { Schema = "\"int\"" }), new Delete("s", null, IsPermanent: false));
        await registry.WriteAsync(register);
        (Func<Task> lateRegister, Func<Task> lateDelete) = (await PrepareAsync(register), await PrepareAsync(delete));

        await registry.WriteAsync(delete);
        RegistryState deleted = await registry.SyncAsync();
        await lateRegister();
        Assert.Same(deleted, await registry.SyncAsync());

        await registry.WriteAsync(register);
        RegistryState created = await registry.SyncAsync();
        await lateDelete();
        Assert.Same(created, await registry.SyncAsync());

        await (await PrepareAsync(delete))();
        Assert.NotSame(created, await registry.SyncAsync());

        Task<Func<Task>> PrepareAsync(Command command) =>
            HoldAsync<(int Error, string Text)>(ask =>
                ChangeTickets.SendAsync(
                    ChangeTickets.OfSubjects,
                    () => writer.Write(JsonSerializer.Serialize(command, RegistryJson.Default.Command)),
                    reply => reply.Error == (int)RegistryError.NoTicket,
                    ask
                )
            );
    }

    [Fact]
    public async Task ARepeatedSetting_DoesNotUndoALaterOne()
    {
        Action? atAppend = null;
        await using TreeSilo silo = await GroupSilo.StartAsync(builder =>
            new SchemaStoreFeature().AddServices(builder.AddIncomingGrainCallFilter(LoseResponseAsync).Services, new BrokerSetup())
        );
        ISchemaRegistry registry = silo.Services.GetRequiredService<ISchemaRegistry>();
        await registry.WriteAsync(new SetMode("s", Modes.ReadWrite, Force: false));
        Task? later = null;
        atAppend = () =>
            later = silo.Services.GetRequiredService<SchemaWriter>().WriteAsync(new SetMode("s", Modes.ReadWrite, Force: false));

        Outcome first = await registry.WriteAsync(new SetMode("s", Modes.ReadOnly, Force: false));
        await later!;

        Assert.Equal((Modes.ReadOnly, Modes.ReadWrite), (first.Mode, (await registry.SyncAsync()).ModeOf("s")));

        async Task LoseResponseAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            bool isRegistry = $"{call.TargetId}".Contains(new SchemaOptions().Topic, StringComparison.Ordinal);
            if (isRegistry && call.MethodName == nameof(IPartitionGrain.Append) && Interlocked.Exchange(ref atAppend, null) is { } run)
            {
                run();
                throw new SiloUnavailableException();
            }
        }
    }

    [Fact]
    public async Task ACommit_IsRefused_AfterALaterOneOfItsSender_AndFromAnUnknownSender()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        (var client, var sender) = (new GroupClient(silo.Grains, "g"), Guid.NewGuid());

        ErrorCode[] errors =
        [
            await CommitAsync(1),
            await CommitAsync(CommitOrder.Registration),
            await CommitAsync(2),
            await CommitAsync(1),
        ];

        Assert.Equal([ChangeTickets.Refusal, ChangeTickets.Refusal, ErrorCode.None, ChangeTickets.Refusal], errors);
        Assert.Equal(2, await client.FetchAsync());

        async Task<ErrorCode> CommitAsync(long number) =>
            (
                await CommitOrder.CallAsync(sender, number, () =>
                    client.Group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, At(number)))
                )
            ).Error;
    }

    [Fact]
    public async Task ACommandForAMirror_IsRefused_AfterAnother()
    {
        await using TreeSilo silo = await StartWithMirrorsAsync();
        IMirrorGrain mirror = silo.Grains.GetGrain<IMirrorGrain>("m");
        (Func<Task<MirrorReply>> late, Func<Task<MirrorReply>> first) = (await PrepareAsync(), await PrepareAsync());

        Assert.Equal(ErrorCode.ResourceNotFound, (await first()).Error);
        Assert.Equal((ChangeTickets.Refusal, ChangeTickets.Refusal), ((await first()).Error, (await late()).Error));

        async Task<Func<Task<MirrorReply>>> PrepareAsync() =>
            (Func<Task<MirrorReply>>)
                await HoldAsync<MirrorReply>(ask =>
                    ChangeTickets.SendAsync(
                        ChangeTickets.OfMirrors,
                        () => mirror.Run(new(MirrorAction.Delete)),
                        reply => reply.Error == ChangeTickets.Refusal,
                        ask
                    )
                );
    }

    [Fact]
    public async Task LateOrdersOfAMirror_AreIgnored()
    {
        await using TreeSilo silo = await StartWithMirrorsAsync();
        TopicReply created = await silo.Grains.EnsureTopicAsync(
            "t",
            id: null,
            partitionCount: 1,
            new ConfigChange(TopicConfigs.Mirror, "m")
        );
        await silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString()).Describe();
        IMirrorTaskGrain task = silo.Grains.GetGrain<IMirrorTaskGrain>(KeyOf(silo, "m"));

        Assert.Equal(MirrorStep.Copying, Assert.Single((await FollowAsync(MirrorStep.Copying, zxid: 5)).Partitions).Step);
        Assert.Empty((await FollowAsync(MirrorStep.Stopped, zxid: 4)).Partitions);
        Assert.Equal(MirrorStep.Stopped, Assert.Single((await FollowAsync(MirrorStep.Stopped, zxid: 6)).Partitions).Step);

        Task<MirrorReport> FollowAsync(MirrorStep step, long zxid) =>
            task.Follow(new(Source: null, 0, [new("t", created.Topic!.TopicId, Guid.Empty, step, 0, [new(null, 0)])], zxid));
    }

    [Fact]
    public async Task EachAttemptOfABackup_HasItsOwnId()
    {
        ConcurrentQueue<Guid> held = [];
        await using TreeSilo silo = await GroupSilo.StartAsync(builder => builder.AddIncomingGrainCallFilter(LoseFirstResponseAsync));

        BackupReply reply = await silo.Services.GetRequiredService<IBackups>().BeginAsync();

        Assert.True(reply.Error == ErrorCode.None, reply.Message);
        await reply.Backup!.DisposeAsync();
        Assert.InRange(held.Count, 2, 3);
        Assert.Distinct(held);

        async Task LoseFirstResponseAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            if (call.MethodName == nameof(IBackupNodeGrain.Hold))
            {
                held.Enqueue((Guid)call.Request.GetArgument(0)!);
                if (held.Count == 1)
                {
                    throw new SiloUnavailableException();
                }
            }
        }
    }

    private static Task<TreeSilo> StartWithMirrorsAsync() =>
        GroupSilo.StartAsync(builder =>
        {
            new SchemaStoreFeature().AddServices(builder.AddShares().AddEvents().Services, new BrokerSetup());
            new MirrorsFeature().AddServices(
                builder.Services,
                new BrokerSetup(new KerberosInitiatorFactory((_, _) => throw new NotSupportedException()))
            );
        });

    private static OffsetToCommit[] At(long offset) => [new(Partition, new Offset(offset), LeaderEpoch.Unknown, null)];

    private static string KeyOf(TreeSilo silo, string name) => NodeKey.Of(silo.Services.GetRequiredService<IClusterNodes>().Self, name);

    // The second call makes the change. Its response is lost, and it is retried after something else has happened.
    private static Func<Func<Task<T>>, Task<T>> LoseResponse<T>(Func<Task> meanwhile)
    {
        int count = 0;
        return async call =>
        {
            if (++count == 2)
            {
                await call();
                await meanwhile();
            }
            return await call();
        };
    }

    // The first call prepares the change. The second makes it, and times out on its way.
    private static async Task<Func<Task>> HoldAsync<T>(Func<Func<Func<Task<T>>, Task<T>>, Task<T>> send)
    {
        List<Func<Task<T>>> calls = [];
        await Assert.ThrowsAsync<TimeoutException>(() =>
            send(call =>
            {
                calls.Add(call);
                return calls.Count == 1 ? call() : throw new TimeoutException();
            })
        );
        return calls[1];
    }
}
