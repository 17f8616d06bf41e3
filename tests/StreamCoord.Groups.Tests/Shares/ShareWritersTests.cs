using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Tests.Shares;

public sealed class ShareWritersTests
{
    private readonly ShareGroup _group = new("queue");

    private long End => _group.Heads.Single().Head.End;

    [Fact]
    public void ALateWrite_ChangesNothing_AfterItsOpenWasRepeated()
    {
        Guid sent = ShareWriters.Propose(Guid.NewGuid());
        Guid writer = Open(sent);
        Write(writer, version: 2, end: 5);

        Assert.Equal(writer, Open(sent));
        Write(writer, version: 1, end: 3);

        Assert.Equal(5, End);
        Assert.NotEqual(sent, writer);
        Assert.True(Write(writer, version: 3, end: 6));
        Assert.Equal(6, End);
    }

    [Fact]
    public void ALateOpen_DoesNotLetAnEarlierLeaderUndoItsSuccessor()
    {
        Guid sent = ShareWriters.Propose(Guid.NewGuid());
        Guid earlier = Open(sent);
        Write(Open(ShareWriters.Propose(Guid.NewGuid())), version: 1, end: 5);

        Open(sent);

        Assert.False(Write(earlier, version: 1, end: 3));
        Assert.Equal(5, End);
    }

    private Guid Open(Guid sent)
    {
        Guid writer = ShareWriters.Complete(sent, _group.WriterOf(default), Guid.NewGuid());
        _group.Open(default, writer, start: 0, partitionCount: 1);
        return writer;
    }

    private bool Write(Guid writer, long version, long end) =>
        _group.TryWrite(default, writer, version, new ShareSnapshot(new ShareHead(end), new Dictionary<long, byte[]?>()));
}
