using System.Text;
using StreamCoord.Coordination.History;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tests.History;

/// <summary>In a script, + creates a znode, ~ an ephemeral one and ! a secret one, and - deletes one.</summary>
public sealed class DeletionHistoryTests
{
    private static readonly ZNodeCaller Anyone = new(SessionId.None, []);

    [Theory]
    [InlineData("+/a -/a", "")]
    [InlineData("+/a +/a/b +/a/b/c +/a/d +/ab -/a/b/c -/ab -/a/d -/a/b -/a", "/a /a/b /a/b/c /a/d")]
    [InlineData("+/a +/a/old +/a/b -/a/old pause -/a/b -/a", "/a /a/b")]
    [InlineData("+/a +/a/b -/a/b pause -/a", "")]
    [InlineData("+/a +/a/b ~/a/lock -/a/b -/a/lock -/a", "/a /a/b")]
    [InlineData("+/a ~/a/lock -/a/lock -/a", "")]
    [InlineData("+/a +/a/b -/a/b +/a/late -/a/late -/a", "/a /a/b /a/late")]
    public void ADeletion_HasTheZNodesThatWentTogether(string script, string expected) =>
        Assert.Equal(expected, string.Join(' ', Undo(script)));

    [Theory]
    [InlineData("", 12)]
    [InlineData(" -/a", 13)]
    public void ManyDeletedChildren_AreOneDeletion_WithOrWithoutTheirParent(string end, int expected)
    {
        string children = string.Join(' ', Enumerable.Range(0, 12).Select(i => $"+/a/{i}"));

        Assert.Equal(expected, Undo($"+/a {children} {children.Replace('+', '-')}{end}").Length);
    }

    [Fact]
    public void TheFinishedItemsOfABusyQueue_DoNotAllReturn()
    {
        string work = string.Join(' ', Enumerable.Range(0, 1_000).Select(i => $"+/q/{i} -/q/{i}"));

        string[] returned = Undo($"+/q +/q/waiting {work} -/q/waiting -/q");

        Assert.Contains("/q/waiting", returned);
        Assert.InRange(returned.Length, 2, 12);
    }

    [Fact]
    public void AWorkersDeletions_EndAtAPause_FromWhichOnTheRestCanReturn()
    {
        string work = string.Join(' ', Enumerable.Range(0, 45).Select(i => $"-/q/{i} second"));
        string rest = string.Join(' ', Enumerable.Range(45, 18).Select(i => $"-/q/{i}"));
        string script = $"+/q {string.Join(' ', Enumerable.Range(0, 63).Select(i => $"+/q/{i}"))} {work} {rest} -/q";
        var runs = new DeletionRuns(_ => true);
        Play(script, runs.Apply);
        var all = new SubtreeReplay(runs.Found.Single(), long.MaxValue);
        Play(script, all.Apply);

        DeletionPause pause = Assert.Single(DeletionPauses.Find(all.ListTimesMs()));

        Assert.Equal(new DeletionPause(45_000, 1_000, 19), pause);
        var chosen = new SubtreeReplay(runs.Found.Single(), long.MaxValue) { SinceMs = pause.EndMs };
        Play(script, chosen.Apply);
        Assert.Equal(
            $"/q {rest.Replace("-", "", StringComparison.Ordinal)}",
            string.Join(' ', chosen.Finish(Anyone, subtrees: null).Select(each => each.Path))
        );
    }

    [Theory]
    [InlineData("+/a !/a/b -/a/b -/a", 10_000, "permission Read")]
    [InlineData("+/a -/a/b -/a", 10_000, "not completely in the history")]
    [InlineData("+/a +/a/b -/a/b -/a", 400, "had more than")]
    public void ASubtree_ReturnsWholeOrNotAtAll(string script, long bytesMax, string reason) =>
        Assert.Contains(reason, Assert.Throws<CopyRefusedException>(() => Undo(script, bytesMax)).Message, StringComparison.Ordinal);

    private static string[] Undo(string script, long bytesMax = long.MaxValue)
    {
        var runs = new DeletionRuns(_ => true);
        Play(script, runs.Apply);
        if (runs.Found.SingleOrDefault() is not { } run)
        {
            return [];
        }
        var replay = new SubtreeReplay(run, bytesMax);
        Play(script, replay.Apply);
        return [.. replay.Finish(Anyone, subtrees: null).Select(znode => znode.Path)];
    }

    private static void Play(string script, Action<LoggedRecord> apply)
    {
        long nowMs = 0;
        foreach ((int index, string step) in script.Split(' ').Index())
        {
            if (step is "pause" or "second")
            {
                nowMs += step == "pause" ? DeletionRuns.PauseMsMax + 1 : 1_000;
                continue;
            }
            var zxid = new Zxid(index + 1);
            IReadOnlyList<AclEntry> acl = step[0] == '!' ? [new(ZNodePermissions.All, "sasl", "owner")] : AclEntry.Open;
            byte[] value = new byte[TreeRecordCodec.NodeValueBytesMax(acl)];
            int length =
                step[0] == '-' ? 0 : TreeRecordCodec.WriteNode(value, NodeImage.Created(zxid, nowMs, new(step[0] == '~' ? 7 : 0), acl, 0));
            apply(
                new()
                {
                    Key = Encoding.UTF8.GetBytes($"d:{step[1..]}"),
                    Value = value.AsSpan(0, length),
                    Offset = new(index),
                    TimestampMs = nowMs,
                    Zxid = zxid,
                }
            );
        }
    }
}
