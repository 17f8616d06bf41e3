using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

public sealed class ConfigFolderTests
{
    [Fact]
    public async Task ASlowRead_DoesNotOverwriteANewerConfiguration()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        Dictionary<string, string> older = new() { ["k"] = "older" };
        Dictionary<string, string> newer = new() { ["k"] = "newer" };
        var slow = new TaskCompletionSource<ZNodeReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        ICoordination tree = DispatchProxy.Create<ICoordination, ScriptedTree>();
        ((ScriptedTree)tree).Reads = new([slow.Task, Task.FromResult(Reply(newer))]);
        TreeFollowing parts = BeforeTheStart(silo, tree);
        parts.Start.Complete();
        using var folder = new ConfigFolder("/config/test", AclEntry.Open, _ => null, parts, NullLogger.Instance);

        Task writes = Task.WhenAll(
            folder.TryWriteAsync("a", older, new(Zxid.Zero, 0)),
            folder.TryWriteAsync("a", newer, new(Zxid.Zero, 1))
        );
        slow.SetResult(Reply(older));
        await writes;

        Assert.Equal("newer", folder.Find("a")["k"]);
    }

    [Fact]
    public async Task AWrite_WaitsForTheBaseZNodes()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        Dictionary<string, string> configs = new() { ["k"] = "v" };
        ICoordination tree = DispatchProxy.Create<ICoordination, ScriptedTree>();
        var script = (ScriptedTree)tree;
        script.Reads = new([Task.FromResult(Reply(configs))]);
        script.WriteError = ZNodeError.NoNode;
        TreeFollowing parts = BeforeTheStart(silo, tree);
        using var folder = new ConfigFolder("/config/test", AclEntry.Open, _ => null, parts, NullLogger.Instance);

        Task<bool> write = folder.TryWriteAsync("a", configs, ZNodeVersion.Missing);
        script.WriteError = ZNodeError.Ok;
        parts.Start.Complete();

        Assert.True(await write);
    }

    [Fact]
    public async Task AnUnreadConfiguration_IsNotTakenForTheDefaults()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/test", null, AclEntry.Open));
        await silo.MustAsync(
            new CreateOperation("/test/a", TopicConfigNode.Write(new Dictionary<string, string> { ["k"] = "v" }), AclEntry.Open)
        );
        TreeFollowing parts = BeforeTheStart(silo, silo.Tree);
        parts.Start.Complete();
        using var folder = new ConfigFolder("/test", AclEntry.Open, _ => null, parts, NullLogger.Instance);

        await folder.RefreshAsync("b");
        Assert.Equal([true, false, true], ((string[])["a", "b", "c"]).Select(name => folder.FindStored(name).IsIncomplete));

        await folder.EnsureLoadedAsync();
        Assert.Equal("v", folder.Find("a")["k"]);
        Assert.Equal(StoredConfig.None, folder.FindStored("c"));
    }

    private static TreeFollowing BeforeTheStart(TreeSilo silo, ICoordination tree) =>
        silo.Services.GetRequiredService<TreeFollowing>() with
        {
            Start = ActivatorUtilities.CreateInstance<MetadataStart>(silo.Services),
            Tree = new ServiceTree(tree, new ZNodeOptions()),
        };

    private static ZNodeReply Reply(Dictionary<string, string> configs) =>
        new() { Data = TopicConfigNode.Write(configs), Stat = default(ZNodeStat) };

    /// <summary>Returns prepared responses.</summary>
#pragma warning disable CA1852 // DispatchProxy derives from this class.
    private class ScriptedTree : DispatchProxy
#pragma warning restore CA1852
    {
        public Queue<Task<ZNodeReply>> Reads { get; set; } = [];

        public ZNodeError WriteError { get; set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            args is [_, GetDataOperation] ? Reads.Dequeue() : Task.FromResult(new ZNodeReply { Error = WriteError });
    }
}
