using Orleans.EventSourcing;
using Orleans.Providers;

namespace Accounts;

/// <summary>The only event: money was deposited or, with a negative amount, withdrawn.</summary>
public sealed record Booked(int Amount);

/// <summary>The sum of an account's events.</summary>
public sealed class Account
{
    /// <summary>The balance in euros.</summary>
    public int Balance { get; set; }
}

/// <summary>An account that cannot be overdrawn.</summary>
[Alias("Accounts.IAccountGrain")]
public interface IAccountGrain : IGrainWithStringKey
{
    /// <summary>Books an amount. Returns false if the balance is too low.</summary>
    [Alias("TryBook")]
    Task<bool> TryBook(int amount);
}

/// <summary>Keeps its events in the topic of the provider <c>accounts</c>.</summary>
[GrainType("account"), LogConsistencyProvider(ProviderName = "accounts")]
public sealed class AccountGrain : JournaledGrain<Account, Booked>, IAccountGrain
{
    /// <inheritdoc/>
    public async Task<bool> TryBook(int amount)
    {
        while (State.Balance + amount >= 0)
        {
            // If another writer was faster, the state now includes its event.
            if (await RaiseConditionalEvent(new Booked(amount)))
            {
                return true;
            }
        }
        return false;
    }

    /// <inheritdoc/>
    protected override void TransitionState(Account state, Booked @event) => state.Balance += @event.Amount;
}
