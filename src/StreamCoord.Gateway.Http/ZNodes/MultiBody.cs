using System.Text;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Converts the operations of a multi or a transaction. Pure.</summary>
internal static class MultiBody
{
    /// <exception cref="RequestException">An operation is malformed, or a limit is exceeded.</exception>
    public static IReadOnlyList<WriteOperation> OperationsOf(IReadOnlyList<MultiOp> ops, ZNodeOptions options)
    {
        if (ops.Count > options.MultiOperationsMax)
        {
            throw TooLarge($"A multi must not exceed {options.MultiOperationsMax} operations", nameof(options.MultiOperationsMax));
        }
        if (ops.Index().FirstOrDefault(each => each.Item.DataBase64?.Length > options.DataBytesMax) is (var index, not null))
        {
            throw TooLarge($"Operation {index} has more than {options.DataBytesMax} bytes of data", nameof(options.DataBytesMax));
        }
        return ops.Sum(op => (long)Encoding.UTF8.GetByteCount(op.Path) + (op.DataBase64?.Length ?? 0)) > options.MultiBytesMax
            ? throw TooLarge($"A multi must not exceed {options.MultiBytesMax} bytes of paths and data", nameof(options.MultiBytesMax))
            : [.. ops.Select(OperationOf)];
    }

    public static IReadOnlyList<OpResult> ResultsOf(IReadOnlyList<MultiOp> ops, ZNodeReply reply) =>
        [.. ops.Zip(reply.Results ?? [], (op, result) => new OpResult(op.Op, result.Path, result.Stat?.ToModel()))];

    private static WriteOperation OperationOf(MultiOp op, int index)
    {
        int version = op.Version ?? WriteOperation.AnyVersion;
        bool isCreate = op.Op == "create";
        if (!isCreate && (op.Mode is not null || op.TtlMs is not null || op.Acl is not null))
        {
            throw Refused(index, "has a member that is valid only for create");
        }
        if ((isCreate && op.Version is not null) || op is { Op: "delete" or "check", DataBase64: not null })
        {
            throw Refused(index, "has a member that is not valid for its 'op'");
        }
        // A null array must stay null and not become empty memory.
        ReadOnlyMemory<byte>? data = op.DataBase64 is null ? default(ReadOnlyMemory<byte>?) : op.DataBase64;
        switch (op.Op)
        {
            case "create":
                (CreateMode mode, long ttlMs) = ZNodeParameters.Mode(op.Mode, op.TtlMs);
                return new CreateOperation(op.Path, data, op.Acl?.Select(AclText.Parse).ToArray() ?? AclEntry.Open, mode, ttlMs);
            case "set":
                return new SetDataOperation(op.Path, data, version);
            case "delete":
                return new DeleteOperation(op.Path, version);
            case "check":
                return new CheckOperation(op.Path, version);
            default:
                throw Refused(index, "needs an 'op': create, set, delete or check");
        }
    }

    private static RequestException TooLarge(string problem, string option) =>
        new(ZNodeErrors.TooLarge($"{problem} (StreamCoord:ZNodes:{option}). Send less at a time."));

    private static RequestException Refused(int index, string reason) =>
        new(ZNodeErrors.Of(ZNodeError.MarshallingError, $"Operation {index} of the multi {reason}."));
}
