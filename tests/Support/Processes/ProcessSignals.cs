using System.Runtime.InteropServices;

namespace StreamCoord.TestSupport.Processes;

/// <summary>Sends signals to processes by id. Ignores processes that have already exited.</summary>
public static partial class ProcessSignals
{
    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    public static void Kill(int processId) => Send(processId, SigKill);

    public static void Terminate(int processId) => Send(processId, SigTerm);

    /// <summary>Sends SIGINT, as Ctrl+C does.</summary>
    public static void Interrupt(int processId) => Send(processId, SigInt);

    /// <summary>Sends SIGHUP, as closing a terminal does.</summary>
    public static void HangUp(int processId) => Send(processId, SigHup);

    public static void Pause(int processId) => Send(processId, SigStop);

    public static void Resume(int processId) => Send(processId, SigCont);

    private static void Send(int processId, int signal) => _ = SendSignal(processId, signal);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int pid, int signal);
}
