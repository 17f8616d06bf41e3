using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>POST /v1/znodes:multi: several changes under one zxid, all or none. Thread-safe.</summary>
internal sealed class ZNodeMultiResource(ZNodeRequests requests, ZNodeOptions options)
{
    /// <summary>The body bytes allowed per operation in addition to its data: member names, version, mode and ACL.</summary>
    private const int OperationOverheadBytes = 256;

    /// <summary>More operations than a ZooKeeper client's request of 1 MiB can hold.</summary>
    private const int OperationsOfABody = 65_536;

    public async Task<OpResults> PostAsync(HttpContext context)
    {
        long bodyBytesMax =
            (options.MultiBytesMax / 3L * 4L) + ((long)Math.Min(options.MultiOperationsMax, OperationsOfABody) * OperationOverheadBytes);
        byte[] body = await ZNodeBody.ReadAsync(
            context,
            Math.Min(bodyBytesMax, Array.MaxLength),
            string.Create(
                CultureInfo.InvariantCulture,
                $"A multi's body must not exceed {bodyBytesMax} bytes, a limit derived from "
                    + $"StreamCoord:ZNodes:{nameof(ZNodeOptions.MultiBytesMax)} and {nameof(ZNodeOptions.MultiOperationsMax)}. "
                    + $"Send less at a time."
            )
        );
        IReadOnlyList<MultiOp> ops = ZNodeBody.Parse<MultiOps>(body, options.MultiOperationsMax)?.Ops
            ?? throw new RequestException(ZNodeErrors.Of(ZNodeError.MarshallingError, """The body is empty; expected {"ops":[…]}."""));
        var multi = new MultiOperation(MultiBody.OperationsOf(ops, options));
        ZNodeReply reply = await requests.SendAsync(context, await requests.CallerAsync(context), multi);
        return new OpResults(MultiBody.ResultsOf(ops, reply));
    }
}
