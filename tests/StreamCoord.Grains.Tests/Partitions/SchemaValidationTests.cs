using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Partitions;

public sealed class SchemaValidationTests
{
    private const string Known = "\0\0\0\0\u0001";
    private const string Recent = "\0\0\0\0\u0002";

    [Fact]
    public async Task AMiss_KeepsTheOrder_AndIsRetriableWithoutTheRegistry()
    {
        var registry = new LaggingRegistry();
        await using var silo = new PartitionSilo { Extension = builder => builder.Services.AddSingleton<ISchemaRegistry>(registry) };
        await silo.RestartAsync();
        await silo.CreateAsync("t", (TopicConfigs.ValueSchemaValidation, "true"));
        await silo.AppendAsync("t", Known);

        Task<AppendReply>[] appends = [silo.AppendAsync("t", Recent), silo.AppendAsync("t", Known)];
        Assert.Equal(ErrorCode.InvalidRecord, (await silo.AppendAsync("t", "plain")).Error);
        registry.Synced.SetResult(With(registry.Current, 2));
        await Task.WhenAll(appends);
        Assert.Equal([Known, Recent, Known], await silo.ReadAsync("t"), StringComparer.Ordinal);

        registry.Synced = new();
        registry.Synced.SetException(new RegistryException(RegistryError.NoLeader, "No leader."));
        Assert.Equal(ErrorCode.RequestTimedOut, (await silo.AppendAsync("t", Recent)).Error);
        Assert.Equal(ErrorCode.None, (await silo.AppendAsync("t", Known)).Error);
    }

    [Fact]
    public async Task AMissInALaterBatch_LeavesTheEarlierOnesValid()
    {
        var registry = new LaggingRegistry();
        registry.Synced.SetResult(With(registry.Current, 2));
        await using var silo = new PartitionSilo { Extension = builder => builder.Services.AddSingleton<ISchemaRegistry>(registry) };
        await silo.RestartAsync();
        await silo.CreateAsync("t", (TopicConfigs.ValueSchemaValidation, "true"), ("message.timestamp.type", "LogAppendTime"));

        Assert.Equal(ErrorCode.InvalidRecord, (await AppendAsync(Batch(Known), Batch(Known, "\0\0\0\0\u0003"))).Error);
        Assert.Equal(ErrorCode.None, (await AppendAsync(Batch(Known), Batch(Known, Recent))).Error);
        Assert.Equal([Known, Known, Recent], await silo.ReadAsync("t"), StringComparer.Ordinal);

        Task<AppendReply> AppendAsync(byte[] first, byte[] second) =>
            silo.Partition("t").Append(new AppendRequest(new RecordData((byte[])[.. first, .. second]), RequiredAcks.All));
    }

    [Fact]
    public async Task AnAppendThatWaitsForTheRegistry_IsFencedIfTheLockPassesOnMeanwhile()
    {
        var registry = new LaggingRegistry();
        await using var silo = new PartitionSilo { Extension = builder => builder.Services.AddSingleton<ISchemaRegistry>(registry) };
        await silo.RestartAsync();
        await silo.CreateAsync("t", (TopicConfigs.ValueSchemaValidation, "true"), (TopicConfigs.FencePath, "/lock"));
        await WriteAsync(new CreateOperation("/lock", null, AclEntry.Open));
        await WriteAsync(new CreateOperation("/lock/a0000000000", "first"u8.ToArray(), AclEntry.Open));
        await WriteAsync(new CreateOperation("/lock/a0000000001", "second"u8.ToArray(), AclEntry.Open));
        Assert.Equal(ErrorCode.PolicyViolation, await AppendAsync("second", Known));

        Task<ErrorCode> waiting = AppendAsync("first", Recent);
        Assert.Equal(ErrorCode.InvalidRecord, await AppendAsync("first", "plain"));
        await WriteAsync(new DeleteOperation("/lock/a0000000000"));
        Task<ErrorCode> next = AppendAsync("second", Known);
        registry.Synced.SetResult(With(registry.Current, 2));

        Assert.Equal((ErrorCode.PolicyViolation, ErrorCode.None), (await waiting, await next));
        Assert.Equal([Known], await silo.ReadAsync("t"), StringComparer.Ordinal);

        async Task WriteAsync(ZNodeOperation write) => Assert.True((await silo.Tree.RequestAsync(ZNodeCaller.Anonymous, write)).IsOk);

        async Task<ErrorCode> AppendAsync(string clientId, string value)
        {
            var request = new AppendRequest(new RecordData(Batch(value)), RequiredAcks.All) { ClientId = clientId };
            return (await silo.Partition("t").Append(request)).Error;
        }
    }

    private static byte[] Batch(params string[] values)
    {
        using var builder = new RecordBatchBuilder { Codec = CompressionCodec.Lz4 };
        Array.ForEach(values, value => builder.Append(0, NullableBytes.Null, Encoding.UTF8.GetBytes(value)));
        using RecordData batch = builder.Build();
        return batch.Bytes.ToArray();
    }

    private static RegistryState With(RegistryState state, int id)
    {
        RegistryState next = state.Copy();
        next.Apply(RegistryRecord.Put(new("t-value", id, id, [(byte)id])), 0);
        return next;
    }

    private sealed class LaggingRegistry : ISchemaRegistry
    {
        public TaskCompletionSource<RegistryState> Synced { get; set; } = new();

        public SchemaParser Parser { get; } = new(new SchemaOptions());

        public RegistryState Current { get; } = With(new RegistryState(), 1);

        public Task<RegistryState> SyncAsync() => Synced.Task;

        public Task<(RegistryState State, bool IsCurrent)> TrySyncAsync() => throw new NotSupportedException();

        public Task<Outcome> WriteAsync(Command command) => throw new NotSupportedException();
    }
}
