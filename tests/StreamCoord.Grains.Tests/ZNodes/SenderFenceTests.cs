using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>A write that its sender has given up must not take effect after a later one.</summary>
public sealed class SenderFenceTests
{
    [Fact]
    public async Task ALaterSender_RetiresTheEarlierOnes()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/a", null, AclEntry.Open));
        (LeaderEpoch term, Guid series) = (await silo.Sequencer.GetTerm(), Guid.NewGuid());

        Task<ZNodeError> early = SubmitAsync(generation: 1, number: 1);
        Assert.Equal(ZNodeError.Ok, await SubmitAsync(generation: 3, number: 0));

        Assert.Equal(ZNodeError.ConnectionLoss, await early);
        Assert.Equal(ZNodeError.ConnectionLoss, await SubmitAsync(generation: 1, number: 0));
        Assert.Equal(ZNodeError.ConnectionLoss, await SubmitAsync(generation: 2, number: 0));
        Assert.Equal(ZNodeError.ConnectionLoss, await SubmitAsync(generation: 3, number: 0));
        Assert.Equal(ZNodeError.Ok, await SubmitAsync(generation: 3, number: 1));

        async Task<ZNodeError> SubmitAsync(byte generation, int number)
        {
            var sender = new Guid([.. Enumerable.Repeat(generation, 16)]);
            WriteRequest write = new(ZNodeCaller.Anonymous, new SetDataOperation("/a", null));
            return (await silo.Sequencer.Submit(new(sender, number, term, [write]) { Series = series, Generation = generation }))
                .Replies[0]
                .Error;
        }
    }

    [Fact]
    public async Task AnOlderConnection_CannotBeTheFirstToWriteInTheNextTerm()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        SessionGrant opened = (await silo.MustAsync(new OpenSessionOperation(40_000, new NodeId(1)))).Session!;
        // The sequencer is called directly, as by another silo.
        SessionGrant moved = (await silo.Sequencer.ResumeSession(opened.Session, opened.Password, 40_000)).Session!;
        var write = new CreateOperation("/a", null, AclEntry.Open);
        silo.Disk.FlushFailures = 1;
        Assert.Equal(ZNodeError.ConnectionLoss, (await silo.RunAsync(write with { Path = "/lost" })).Error);

        Assert.Equal(ZNodeError.SessionMoved, (await silo.RunAsync(write, ZNodeCaller.Anonymous.In(opened))).Error);

        await silo.MustAsync(write, ZNodeCaller.Anonymous.In(moved));
    }
}
