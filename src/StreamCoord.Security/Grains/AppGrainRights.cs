using StreamCoord.Client;
using StreamCoord.Grains;

namespace StreamCoord.Security;

/// <summary>The rows of <see cref="GrainRights"/> for the interfaces that apps call themselves. Pure; thread-safe.</summary>
internal static class AppGrainRights
{
    public static IEnumerable<GrainRight> All =>
        [
            Of<ITopic>(nameof(ITopic.Create), call => call.Creation()),
            Of<ITopic>(nameof(ITopic.GetPartitionCount), call => call.Topic(AclOperation.Describe)),
            OfProduce(nameof(ITopic.Produce)),
            OfProduce(nameof(ITopic.ProduceAll)),
            Of<IPartition>(nameof(IPartition.Consume), call => call.Topic(AclOperation.Read)),
            Of<IPartition>(nameof(IPartition.GetEnd), call => call.Topic(AclOperation.Describe)),
            Of<IPartition>(nameof(IPartition.Commit), call => OnGroupAndTopic(call, AclOperation.Read)),
            Of<IPartition>(nameof(IPartition.GetCommitted), call => OnGroupAndTopic(call, AclOperation.Describe)),
            // The tree checks the ACL of each znode, with the identity in OutsideCall.Current.
            .. from grain in (Type[])[typeof(IZNode), typeof(IZNodeTree)]
            from method in grain.GetMethods()
            select new GrainRight(grain, method.Name, _ => ErrorCode.None),
        ];

    private static GrainRight Of<TGrain>(string method, Func<OutsideCall, ErrorCode> check) =>
        new(typeof(TGrain), method, check, (error, message) => throw new StreamCoordException(error, message));

    private static GrainRight OfProduce(string method) =>
        new(
            typeof(ITopic),
            method,
            call => call.OwnTopic(AclOperation.Write),
            (error, message) => throw new DeliveryFailedException(error, message, mayBeWritten: false)
        );

    private static ErrorCode OnGroupAndTopic(OutsideCall call, AclOperation operation) =>
        call.Group(operation, call.Argument<string?>(0) ?? "") is not ErrorCode.None and var refusal ? refusal : call.Topic(operation);
}
