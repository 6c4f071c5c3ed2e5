import { createRoot } from "react-dom/client";
import { finishSignOn } from "./api/sign_on";
import { App } from "./app";
import "./styles/base.css";
import "./styles/data.css";

const show = (error?: Error) => createRoot(document.getElementById("root") as HTMLElement).render(<App signOnError={error} />);
finishSignOn().then(() => show(), show);
