using Orleans.EventSourcing;
using Orleans.Providers;

namespace StreamCoord.Client.Tests.EventSourcing;

public sealed record Noted(string Text);

public interface INotesGrain : IGrainWithStringKey
{
    Task<string> Note(params string[] texts);

    Task<bool> TryNote(string text);

    Task<string> Read(bool refreshes);

    Task<string> Retrieve(int fromVersion, int toVersion);

    Task Clear();

    Task<int> Issues();

    Task<int> Applied();
}

/// <summary>Its state is the list of its events. The test silo gives "a#1" and "a#2" one key, so they act as two activations.</summary>
[LogConsistencyProvider(ProviderName = "notes")]
public class NotesGrain : JournaledGrain<List<string>, Noted>, INotesGrain
{
    private int _issues;
    private int _applied;

    public async Task<string> Note(params string[] texts)
    {
        RaiseEvent(new Noted(texts[0]));
        RaiseEvents(texts.Skip(1).Select(text => new Noted(text)));
        await ConfirmEvents();
        return await Read(refreshes: false);
    }

    public Task<bool> TryNote(string text) => RaiseConditionalEvent(new Noted(text));

    public async Task<string> Read(bool refreshes)
    {
        await (refreshes ? RefreshNow() : Task.CompletedTask);
        Assert.Equal(State, TentativeState);
        Assert.Equal(State.Count, Version);
        return string.Concat(State);
    }

    public async Task<string> Retrieve(int fromVersion, int toVersion) =>
        string.Concat((await RetrieveConfirmedEvents(fromVersion, toVersion)).Select(noted => noted.Text));

    public Task Clear() => ClearLogAsync();

    public Task<int> Issues() => Task.FromResult(_issues);

    public Task<int> Applied() => Task.FromResult(_applied);

    protected override void TransitionState(List<string> state, Noted @event)
    {
        _applied++;
        state.Add(@event.Text);
    }

    protected override void OnConnectionIssue(ConnectionIssue issue) => _issues++;
}
