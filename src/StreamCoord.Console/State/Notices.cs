using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>A message that outlasts the dialog and the page that it is about.</summary>
/// <param name="Text">What has happened.</param>
/// <param name="Undoable">What was deleted or reset, if that can be undone.</param>
internal sealed record Notice(string Text, Subject? Undoable = null)
{
    /// <summary>The changes that could be undone before. They are not the one that this notice is about.</summary>
    public IReadOnlySet<string> EarlierIds { get; init; } = new HashSet<string>();

    /// <summary>A list that has the changes of a subject, among others.</summary>
    public static ApiRoute<UndoList> ChangesOf(Subject subject) =>
        UndoApi.List(subject.Kind, subject.Kind == "znode" ? subject.Name : null);
}

/// <summary>The notice of one tab. Used only on the circuit's synchronization context.</summary>
internal sealed class Notices
{
    public event Action? Changed;

    public Notice? Current { get; private set; }

    /// <summary>Replaces the notice. Null removes it.</summary>
    public void Show(Notice? notice)
    {
        Current = notice;
        Changed?.Invoke();
    }
}
