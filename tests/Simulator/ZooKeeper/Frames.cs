using System.Buffers.Binary;
using System.Text;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.ZooKeeper;

/// <summary>Translates between the calls of a history and ZooKeeper's bytes.</summary>
internal static class Frames
{
    public static byte[] Of<TRecord>(TRecord record)
        where TRecord : IJuteRecord<TRecord> => Frame(Bytes(record));

    public static byte[] Of<TBody>(int xid, OpCode code, TBody body)
        where TBody : IJuteRecord<TBody> => Frame([.. Bytes(new RequestHeader(xid, code)), .. Bytes(body)]);

    public static byte[] Of(int xid, IReadOnlyList<Step> steps) =>
        Frame(
            steps is [var only]
                ? [.. Bytes(new RequestHeader(xid, CodeOf(only))), .. BodyOf(only)]
                :
                [
                    .. Bytes(new RequestHeader(xid, OpCode.Multi)),
                    .. steps.SelectMany(step => Bytes(new MultiHeader(CodeOf(step), false, ZNodeError.SystemError)).Concat(BodyOf(step))),
                    .. Bytes(MultiHeader.End),
                ]
        );

    public static Reply ReadReply(Call call, double nowMs, ReplyHeader header, ref JuteReader body)
    {
        if (header.Error != ZNodeError.Ok)
        {
            return new Reply(call, nowMs, header.Zxid, header.Error, []);
        }
        if (call.Steps is [var only])
        {
            return new Reply(call, nowMs, header.Zxid, ZNodeError.Ok, [ReadResult(only, ref body)]);
        }
        IReadOnlyList<MultiResult> results = MultiResponse.Read(ref body).Results;
        ZNodeError error = results.Select(each => each.Error).FirstOrDefault(each => each != ZNodeError.Ok);
        IEnumerable<StepResult> steps = results.Select(each =>
            each.OpCode is OpCode.Create2 or OpCode.SetData ? new StepResult(each.Path, each.Stat) : new StepResult()
        );
        return new Reply(call, nowMs, header.Zxid, error, error == ZNodeError.Ok ? [.. steps] : []);
    }

    private static StepResult ReadResult(Step step, ref JuteReader body) =>
        step.Kind switch
        {
            StepKind.Create => new(body.ReadString(), body.ReadStat()),
            StepKind.SetData or StepKind.Exists => new(Stat: body.ReadStat()),
            StepKind.GetData => new(Value: body.ReadString(), Stat: body.ReadStat()),
            StepKind.GetChildren => new(Children: body.ReadStrings(), Stat: body.ReadStat()),
            _ => new(),
        };

    private static OpCode CodeOf(Step step) =>
        step.Kind switch
        {
            StepKind.Create => OpCode.Create2,
            StepKind.GetChildren => OpCode.GetChildren2,
            StepKind.Close => OpCode.CloseSession,
            _ => Enum.Parse<OpCode>($"{step.Kind}"),
        };

    private static byte[] BodyOf(Step step) =>
        step.Kind switch
        {
            StepKind.Create => Bytes(
                new CreateRequest(step.Path, DataOf(step), AclEntry.Open, (step.IsEphemeral ? 1 : 0) + (step.IsSequential ? 2 : 0))
            ),
            StepKind.Delete => Bytes(new DeleteRequest(step.Path, step.Version)),
            StepKind.SetData => Bytes(new SetDataRequest(step.Path, DataOf(step), step.Version)),
            StepKind.Check => Bytes(new CheckVersionRequest(step.Path, step.Version)),
            StepKind.Exists => Bytes(new ExistsRequest(step.Path, step.Watches)),
            StepKind.GetData => Bytes(new GetDataRequest(step.Path, step.Watches)),
            StepKind.GetChildren => Bytes(new GetChildren2Request(step.Path, step.Watches)),
            StepKind.Sync => Bytes(new SyncRequest(step.Path)),
            StepKind.AddWatch => Bytes(new AddWatchRequest(step.Path, step.IsRecursive ? 1 : 0)),
            _ => [],
        };

    private static ReadOnlyMemory<byte> DataOf(Step step) => Encoding.UTF8.GetBytes(step.Value!);

    private static byte[] Bytes<TRecord>(TRecord record)
        where TRecord : IJuteRecord<TRecord>
    {
        byte[] bytes = new byte[record.SizeBytes];
        var writer = new JuteWriter(bytes);
        record.Write(ref writer);
        return bytes;
    }

    private static byte[] Frame(byte[] payload)
    {
        byte[] frame = [0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length);
        return frame;
    }
}
