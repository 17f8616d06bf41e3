using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Forwards a transactional id's calls from this silo to its coordinator. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType(ITransactionGrain.GrainType)]
internal sealed class TransactionGrain(CoordinatorLocator leaders, ClientLimits? limits = null) : Grain, ITransactionGrain, IForwardsCalls
{
    private LedGrain<ILedTransactionGrain> _led;

    private GrainStay Stay => field ??= new(this, limits);

    private string TransactionalId => field ??= this.GetPrimaryKeyString();

    private ILedTransactionGrain Led =>
        _led.On(leaders.OfCoordinator(CoordinatorTopics.TransactionState, TransactionalId), TransactionalId, GrainFactory);

    public Task<ProducerReply> InitProducer(InitProducerRequest request) =>
        CallAsync(led => led.InitProducer(request), ProducerReply.Refused);

    public Task<TransactionReply> Enter(EnterTransactionRequest request) =>
        CallAsync(led => led.Enter(request), (error, message) => new TransactionReply(error, message));

    public Task<ProducerReply> End(EndTransactionRequest request) => CallAsync(led => led.End(request), ProducerReply.Refused);

    public Task<VoteReply> LeaveToTree(LeaveToTreeRequest request) =>
        CallAsync(led => led.LeaveToTree(request), (error, message) => new VoteReply(error, message, null));

    public Task<TransactionDescription> Describe() =>
        CallAsync(led => led.Describe(), (error, message) => TransactionDescription.Refused(error, message, TransactionalId));

    public Task Maintain() => Led.Maintain();

    private Task<T> CallAsync<T>(Func<ILedTransactionGrain, Task<T>> call, Func<ErrorCode, string, T> refuse) =>
        Stay.ForwardAsync(() => call(Led), refuse);
}
